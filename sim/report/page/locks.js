// Draws a lock's row: its agreed holder, its believing holders, and its waiters.

// " (shared)"; empty for a lock that is held alone.
function modeText(span) { return span.mode === "" ? "" : ` (${span.mode})`; }

function beliefText(belief) {
  if (belief.isPortable) return `n${belief.host} keeps a portable grant${modeText(belief)}`;
  return `n${belief.host} ${belief.isSuspect ? "suspects to lose it" : "believes"}${modeText(belief)}`;
}

class LockPainter extends Painter {
  paintLock(row) {
    const {view, colours} = this.page;
    const context = this.context;
    this.line(0, row.y + 0.5, view.width, row.y + 0.5, colours.line);
    context.font = kSmallFont;
    const bar = (span, x, width, top, text) => {
      const y = row.y + top + span.level * (kBarHeight + 1);
      context.fillStyle = colours[nodeColour(span.host)];
      context.fillRect(x, y, width, kBarHeight);
      this.label(text, x, y + kBarHeight / 2, width, colours.ground);
    };
    this.eachSpan(row.holds, view, (x, width, hold) => {
      bar(hold, x, width, 4, `n${hold.host} holds${modeText(hold)}, token ${hold.token}`);
    });
    this.eachSpan(row.beliefs, view, (x, width, belief) => {
      if (belief.end <= belief.begin) return;
      context.globalAlpha = belief.isSuspect ? 0.3 : 0.62;
      bar(belief, x, width, row.beliefTop, "");
      context.globalAlpha = 1;
      this.label(beliefText(belief), x,
                 row.y + row.beliefTop + belief.level * (kBarHeight + 1) + kBarHeight / 2,
                 width, colours.text);
    });
    this.eachSpan(row.waits, view, (x, width, wait) => {
      context.fillStyle = colours[nodeColour(wait.host)];
      context.fillRect(x, row.y + row.waitTop + wait.level * (kWaitHeight + 1), width,
                       kWaitHeight - 1);
    });
    const ring = (colour) => (x, width) => {
      context.strokeStyle = colours[colour];
      context.lineWidth = 2;
      context.strokeRect(x, row.y + row.beliefTop - 1, Math.max(width, 3),
                         row.waitTop - row.beliefTop + 1);
    };
    this.eachSpan(row.excused, view, ring("muted"));
    this.eachSpan(row.contested, view, ring("alarm"));
    context.lineWidth = 1;
    context.font = kFont;
  }
}
