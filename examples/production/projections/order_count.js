// SPDX-License-Identifier: GPL-3.0-or-later
fromStream("orders").when({
  $init: function () { return { count: 0 }; },
  $any: function (state) { state.count += 1; }
});
