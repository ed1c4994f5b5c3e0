// The run in a few lines: faults and other interventions, leaders, lost beliefs,
// notes, and the verdict.

const kStoryMax = 600;

function overlapText({key, hosts, excuse}) {
  const names = hosts.map((host) => `n${host}`);
  const who = `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
  if (excuse !== "") return `the leases of ${who} on ${key} overlap: ${excuse}`;
  return `${who} ${hosts.length === 2 ? "both" : "all"} believe to hold ${key}`;
}

function storyOf(run) {
  const story = [];
  const tell = (at, text, more = {}) => story.push({at, text, ...more});
  for (const intervention of run.interventions) {
    const who = intervention.host > 0 ? `n${intervention.host} ` : "";
    tell(intervention.at, who + intervention.text,
         {host: intervention.host, colour: intervention.host > 0 ? nodeColour(intervention.host) : "cut"});
  }
  for (const role of run.roles) {
    if (role.role !== "leader") continue;
    tell(role.begin, `n${role.host} leads, term ${role.term}`, {host: role.host, colour: "leader"});
  }
  for (const belief of run.beliefs) {
    if (belief.endedBy === "" || belief.endedBy === "released") continue;
    tell(belief.end, `n${belief.host} no longer believes in ${belief.key}: ${belief.endedBy}`,
         {host: belief.host, colour: nodeColour(belief.host)});
  }
  for (const overlap of run.overlaps) {
    const alarm = overlap.excuse === "";
    tell(overlap.begin, overlapText(overlap),
         {host: overlap.hosts.at(-1), alarm, colour: alarm ? "alarm" : "muted"});
  }
  for (const note of run.notes) {
    tell(note.at, noteText(note), {note, alarm: note.isFailure, colour: note.isFailure ? "alarm" : "note"});
  }
  const failed = run.heading.failedStep;
  if (failed !== undefined) {
    tell(run.at[failed], "the violation", {alarm: true, colour: "alarm", step: failed});
  }
  story.sort((a, b) => a.at - b.at);
  return story;
}

// Lists kStoryMax events at a time, with buttons for those before and after.
class Story {
  constructor(list, page) {
    this.list = list;
    this.page = page;
    this.all = storyOf(page.run);
  }

  // Begins with the end, because failures are there.
  fill() {
    const {filter} = this.page;
    this.events = this.all.filter(({note}) =>
        note === undefined || note.isFailure || (filter.showsNotes() && filter.showsNode(note.host)));
    this.showAround(this.events.length);
  }

  showAround(index) {
    const {events} = this;
    this.first = Math.max(Math.min(index - kStoryMax / 2, events.length - kStoryMax), 0);
    const end = Math.min(this.first + kStoryMax, events.length);
    this.items = events.slice(this.first, end).map((event) => this.itemOf(event));
    this.list.replaceChildren(...this.items);
    if (this.first > 0) this.list.prepend(this.more(this.first, "earlier", this.first));
    if (end < events.length) this.list.append(this.more(events.length - end, "later", end));
  }

  // The item of an event, scrolled into view.
  reveal(index, block) {
    if (this.items[index - this.first] === undefined) this.showAround(index);
    const item = this.items[index - this.first];
    item.scrollIntoView({block});
    return item;
  }

  // Marks the selected note, or the last event up to the selected step.
  mark() {
    const {run, selected, note} = this.page;
    this.list.querySelector(".is-near")?.classList.remove("is-near");
    const index = this.events.findLastIndex((event) => note === undefined
        ? selected !== undefined && event.at <= run.at[selected]
        : event.note === note);
    if (index >= 0) this.reveal(index, "nearest").classList.add("is-near");
  }

  more(count, when, index) {
    const item = element("li", "more");
    const button = element("button", "", `${count.toLocaleString("en")} ${when}`);
    button.onclick = () => {
      this.showAround(index);
      this.reveal(index, "center");
    };
    item.append(button);
    return item;
  }

  itemOf(event) {
    const item = element("li", event.note === undefined ? "" : "note");
    const button = element("button");
    const text = element("span", "", event.text);
    text.style.setProperty("--colour", `var(--${event.colour ?? "line"})`);
    button.append(element("time", "", stampText(event.at)), text);
    button.onclick = () => this.page.lookAt(event);
    item.append(button);
    item.classList.toggle("alarm", event.alarm === true);
    return item;
  }
}
