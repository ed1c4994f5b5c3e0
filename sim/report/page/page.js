// Assembles the page and handles user input.

const kStepKeys = {ArrowLeft: -1, ArrowRight: +1};
const kLockChipsMax = 4;  // the others are in a menu
// The time that is shown before a failure note, in ns.
const kLeadMin = 5e9;
const kLeadMax = 40e9;

class Page {
  constructor(run) {
    this.run = run;
    this.filter = new Filter(run);
    this.view = new View(run.horizon);
    this.arrows = new Arrows(run);
    this.lockRows = lockRows(run);
    this.selected = undefined;  // a step
    this.note = undefined;      // or a note
    this.lanes = new LanesPainter(document.getElementById("lanes"), this);
    this.overview = new OverviewPainter(document.getElementById("overview"), this);
    this.panel = new Panel(this);
    this.story = new Story(document.getElementById("story"), this);
    this.readTheme();
  }

  readTheme() {
    this.colours = readColours();
    this.lanes.hatches.clear();
    this.overview.hatches.clear();
  }

  begin() {
    this.fillHeading();
    this.fillFilters();
    fillLegend(document.getElementById("legend"), this.run);
    this.story.fill();
    this.listen();
    this.measure();
    if (this.run.violation !== undefined) this.showViolation();
    else this.select(undefined);
  }

  // --- The visible part ------------------------------------------------------

  measure() {
    const scroller = document.getElementById("scroller");
    this.view.width = scroller.clientWidth;
    this.height = scroller.clientHeight;
    this.layOut();
  }

  layOut() {
    this.layout = layOut(this.run, this.filter, this.lockRows, this.height);
    this.paintSoon();
  }

  paintSoon() {
    if (this.isPlanned) return;
    this.isPlanned = true;
    requestAnimationFrame(() => {
      this.isPlanned = false;
      this.paint();
    });
  }

  paint() {
    this.lanes.paint();
    this.overview.paint();
    const {view, choice} = this;
    document.getElementById("range").textContent =
        `${timeText(view.from, view.span / 1000)} – ${timeText(Math.min(view.to, this.run.end), view.span / 1000)}`;
    const drawn = choice.drawn.length.toLocaleString("en");
    const total = choice.total.toLocaleString("en");
    document.getElementById("shown").textContent = choice.left.length === 0
        ? `${drawn} messages`
        : `${drawn} of ${total} messages are drawn; zoom in for ${choice.left.join(", ")}`;
  }

  select(step) {
    this.selected = step;
    this.note = undefined;
    if (step !== undefined) this.view.reveal(this.run.at[step]);
    this.showSelection();
  }

  selectNote(note) {
    this.selected = undefined;
    this.note = note;
    this.showSelection();
  }

  showSelection() {
    this.panel.show();
    this.story.mark();
    this.paintSoon();
  }

  // The previous or next step; `ofNode`: of the same node. A note follows the steps of
  // its instant.
  neighbour(direction, ofNode = false) {
    const {run, view, filter, selected, note} = this;
    if (note !== undefined) {
      const after = lowerBound(run.at, note.at + 1);
      return filter.stepFrom(direction < 0 ? after : after - 1, direction,
                             ofNode && note.host > 0 ? note.host : undefined);
    }
    const from = selected ?? lowerBound(run.at, view.from) - 1;
    const host = ofNode && selected !== undefined ? run.host[selected] : undefined;
    return filter.stepFrom(from, direction, host);
  }

  go(direction, ofNode) {
    const step = this.neighbour(direction, ofNode);
    if (step !== undefined) this.select(step);
  }

  // Goes to a line of the story.
  lookAt(event) {
    const {view} = this;
    if (event.note !== undefined) {
      view.reveal(event.at);
      this.selectNote(event.note);
      return;
    }
    const step = event.step ?? this.stepOf(event);
    const span = Math.min(view.span, 2e8);
    view.show(event.at - span / 2, span);
    this.select(step);
  }

  // A step of the node at that instant, preferably one with a decision; if there is
  // none, the next step of any node.
  stepOf(event) {
    const {run, filter} = this;
    const first = lowerBound(run.at, event.at);
    let found;
    for (let step = first; step < run.stepCount && run.at[step] === event.at; ++step) {
      if (run.host[step] !== event.host || !filter.showsStep(step)) continue;
      if (run.decisionsOf(step).length > 0) return step;
      found = found ?? step;
    }
    return found ?? Math.min(first, run.stepCount - 1);
  }

  showViolation() {
    const {host, step, note} = this.run.violation;
    if (note === undefined) this.showFailedStep(step);
    else this.showFailure(note);
    this.revealLane(host);
  }

  // A program notices late what went wrong: shows the seconds before it, back to the
  // latest fault.
  showFailure(note) {
    const sinceFault = note.at - (this.run.faultBefore(note.at) ?? note.at);
    const lead = Math.min(Math.max(sinceFault * 1.1, kLeadMin), kLeadMax);
    this.view.show(note.at - lead, lead * 1.2);
    this.selectNote(note);
  }

  // Shows as much time before it as allows to draw each message, and a little time
  // after it.
  showFailedStep(step) {
    const {run, view, arrows, filter} = this;
    const at = run.at[step];
    for (let span = view.all; span > kSpanMin; span /= 1.5) {
      view.show(at - span * 0.72, span);
      if (arrows.choose(view, filter).total <= kArrowHeadsMax) break;
    }
    this.select(step);
  }

  // Scrolls to the top, or as little below it as shows the lane.
  revealLane(host) {
    const lane = this.layout.laneOf.get(host);
    this.paint();  // gives the canvas its height
    document.getElementById("scroller").scrollTop =
        lane === undefined ? 0 : lane.y + lane.height - this.height;
  }

  // --- Heading and buttons ---------------------------------------------------

  fillHeading() {
    const {heading} = this.run;
    document.title = `${heading.title}: ${heading.verdict}`;
    document.body.classList.add(heading.verdict);
    for (const part of ["title", "verdict", "sentence", "plan"]) {
      document.getElementById(part).textContent = heading[part];
    }
    document.getElementById("plan").title = heading.plan;
    const figures = heading.figures.map(([name, value]) => {
      const pair = element("div");
      pair.append(element("dt", "", name), element("dd", "", value));
      return pair;
    });
    document.getElementById("figures").replaceChildren(...figures);
    document.getElementById("to-violation").hidden = this.run.violation === undefined;
  }

  // A button that shows or hides something.
  chip(text, colour, set, value) {
    const button = element("button", "chip");
    button.append(element("span", "", text));
    if (colour) button.style.setProperty("--colour", `var(--${colour})`);
    button.setAttribute("aria-pressed", String(!set.has(value)));
    button.title = text;
    button.onclick = () => {
      Filter.toggle(set, value);
      button.setAttribute("aria-pressed", String(!set.has(value)));
      this.filtered();
    };
    return button;
  }

  filtered() {
    this.layOut();
    this.story.fill();
    this.showSelection();
    this.sayKinds();
  }

  fillFilters() {
    const {run, filter} = this;
    const nodes = document.getElementById("node-filter");
    for (let host = 1; host <= run.hosts; ++host) {
      nodes.append(this.chip(`n${host}`, nodeColour(host), filter.hiddenNodes, host));
    }
    if (run.notes.length > 0) {
      document.getElementById("note-filter").append(this.chip("Notes", "note", filter.hiddenParts, "notes"));
    }
    this.fillLocks();
    for (const family of ["consensus", "callers", "membership", "noise"]) {
      this.fillFamily(family);
    }
    this.sayKinds();
  }

  fillLocks() {
    const locks = document.getElementById("lock-filter");
    const chips = this.lockRows.map(({key}) => this.chip(key, "", this.filter.hiddenKeys, key));
    const others = chips.splice(kLockChipsMax);
    locks.append(...chips);
    locks.hidden = chips.length === 0;
    if (others.length === 0) return;
    const menu = element("details", "menu");
    const list = element("div");
    for (const chip of others) list.append(chip);
    menu.append(element("summary", "", `${others.length} more`), list);
    locks.append(menu);
  }

  // The buttons of a family's kinds, and one for the whole family.
  fillFamily(family) {
    const {arrows, filter} = this;
    const kinds = [...arrows.kinds.values()]
        .filter((kind) => kind.family === family).map(({kind}) => kind).sort();
    if (kinds.length === 0) return;
    const group = element("div", "group");
    const chips = kinds.map((kind) => {
      const chip = this.chip(kind, family, filter.hiddenKinds, kind);
      chip.append(element("span", "count", arrows.kinds.get(kind).count.toLocaleString("en")));
      return chip;
    });
    const all = element("button", "family", family);
    all.title = `Show or hide all of ${family}`;
    all.onclick = () => {
      const hides = kinds.some((kind) => filter.showsKind(kind));
      for (const [i, kind] of kinds.entries()) {
        if (hides === filter.showsKind(kind)) chips[i].click();
      }
    };
    group.append(all, ...chips);
    document.getElementById("kind-filter").append(group);
  }

  sayKinds() {
    const all = this.arrows.kinds.size;
    const hidden = this.filter.hiddenKinds.size;
    document.getElementById("kinds-shown").textContent =
        hidden === 0 ? `all ${all} kinds` : `${all - hidden} of ${all} kinds`;
  }

  // --- User input ------------------------------------------------------------

  listen() {
    const on = (id, act) => { document.getElementById(id).onclick = act; };
    on("previous", (event) => this.go(-1, event.shiftKey));
    on("next", (event) => this.go(+1, event.shiftKey));
    on("zoom-in", () => this.zoom(1 / 2));
    on("zoom-out", () => this.zoom(2));
    on("zoom-all", () => this.showAll());
    on("to-violation", () => this.showViolation());
    document.addEventListener("keydown", (event) => this.onKey(event));
    new ResizeObserver(() => this.measure()).observe(document.getElementById("scroller"));
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
      this.readTheme();
      this.paintSoon();
    });
    new Pointer(this);
  }

  // Zooms around the selected step, if it is visible.
  zoom(factor) {
    const {run, view, selected} = this;
    const at = selected === undefined ? undefined : run.at[selected];
    const isSeen = at !== undefined && at >= view.from && at <= view.to;
    view.zoom(factor, isSeen ? at : undefined);
    this.paintSoon();
  }

  showAll() {
    this.view.showAll();
    this.paintSoon();
  }

  onKey(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const acts = {
      "+": () => this.zoom(1 / 2),
      "=": () => this.zoom(1 / 2),
      "-": () => this.zoom(2),
      "0": () => this.showAll(),
      "v": () => this.run.violation !== undefined && this.showViolation(),
      "Home": () => this.select(this.filter.stepFrom(-1, +1)),
      "End": () => this.select(this.filter.stepFrom(this.run.stepCount, -1)),
      "Escape": () => this.select(undefined),
      "a": () => { this.view.pan(-0.2); this.paintSoon(); },
      "d": () => { this.view.pan(0.2); this.paintSoon(); },
    };
    if (event.key in kStepKeys) this.go(kStepKeys[event.key], event.shiftKey);
    else if (event.key in acts) acts[event.key]();
    else return;
    event.preventDefault();
  }
}

function fillLegend(legend, run) {
  const entries = [
    ["leader", "", "leader"], ["candidate", "", "candidate"],
    ["pre-candidate", "", "asks whether to stand"],
    ["follower", "", "follower"], ["member", "", "member without a vote"],
    ["consensus", "arrow", "consensus"], ["callers", "arrow", "callers' requests"],
    ["membership", "arrow", "membership"], ["lost", "lost", "never taken in"],
    ["cut", "hatch", "links cut"], ["paused", "", "paused"], ["down", "", "down"],
    ["node-1", "", "holds a lock, by agreement; paler: believes so; palest: the lease runs out"],
    ["node-1", "thin", "waits for it"],
  ];
  if (run.notes.length > 0) entries.push(["note", "diamond", "note"]);
  if (run.overlaps.some(({excuse}) => excuse !== "")) {
    entries.push(["muted", "ringed", "leases overlap where that is allowed"]);
  }
  if (run.overlaps.some(({excuse}) => excuse === "")) {
    entries.push(["alarm", "ringed", "too many believe"]);
  }
  for (const [colour, className, text] of entries) {
    const entry = element("span");
    const mark = element("i", className);
    if (colour) mark.style.setProperty("--colour", `var(--${colour})`);
    entry.append(mark, text);
    legend.append(entry);
  }
}

const page = new Page(new Run(JSON.parse(document.getElementById("run").textContent)));
page.begin();
