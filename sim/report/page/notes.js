// Draws notes as diamonds: above a machine's strip, or in the row of the test.

const kNoteRadius = 4;
const kNoteTextWidthMin = 36;

function noteText(note) { return `${note.host > 0 ? `n${note.host}` : "test"}: ${note.text}`; }

class NotePainter extends MessagePainter {
  paintNotes(row) {
    const {run, view, colours, note: selected} = this.page;
    const notes = run.notesOf[row.host];
    const times = run.noteTimesOf[row.host];
    const end = lowerBound(times, view.to + 1);
    this.context.font = kSmallFont;
    let lastPixel = -Infinity;
    for (let i = lowerBound(times, view.from); i < end; ++i) {
      const x = view.x(times[i]);
      const next = i + 1 < end ? view.x(times[i + 1]) : view.width;
      this.paintNoteText(notes[i].text, x + kNoteRadius, row.noteY, next - x - 2 * kNoteRadius);
      if (x - lastPixel < kNoteRadius) continue;
      lastPixel = x;
      this.diamond(x, row.noteY, kNoteRadius, colours.note);
    }
    this.context.font = kFont;
    // Over the others, however many there are.
    const stress = (note, colour) => {
      if (note.host !== row.host || note.at < view.from || note.at > view.to) return;
      this.diamond(view.x(note.at), row.noteY, kNoteRadius + 3, colour);
    };
    if (selected !== undefined) stress(selected, colours.accent);
    for (const note of run.failures) stress(note, colours.alarm);
  }

  // Only a text that fits: "wrote 1" must not stand for "wrote 12".
  paintNoteText(text, x, y, room) {
    if (room < kNoteTextWidthMin) return;
    const {colours} = this.page;
    const width = this.context.measureText(text).width + 4;
    if (width > room) return;
    this.context.fillStyle = colours.ground;
    this.context.fillRect(x, y - 6, width, 12);
    this.context.fillStyle = colours.text;
    this.context.fillText(text, x + 2, y + 0.5);
  }

  diamond(x, y, radius, colour) {
    const context = this.context;
    context.fillStyle = colour;
    context.beginPath();
    context.moveTo(x - radius, y);
    context.lineTo(x, y - radius);
    context.lineTo(x + radius, y);
    context.lineTo(x, y + radius);
    context.fill();
  }
}
