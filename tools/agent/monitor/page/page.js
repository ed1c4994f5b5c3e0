// Shows what live/PREFIX.KEY.JOB.json sends each second (tools/cli/commands/monitor_command.cc).
// Keys, owners and names come from anybody: they only ever become text.
"use strict";

const SILENCE_MAX_MS = 5000;
const LATE_MS = 60000;
// Rows of each table at the top, so that neither pushes the other out of sight.
const FAILING_MAX = 5;
const WAITS_MAX = 10;
const element = (id) => document.getElementById(id);

// --- Words -------------------------------------------------------------------

function lasting(ms) {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

const urlSafe = (base64) => base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
const encode = (text) => urlSafe(btoa(String.fromCharCode(...new TextEncoder().encode(text))));
const link = (item) =>
  ({text: item.key, href: `#${item.key_base64 ? urlSafe(item.key_base64) : encode(item.key)}`});
const who = (member, owner) => owner && owner !== member ? `${member} for ${owner}` : member;
const mode = (item) => item.permits ? `${item.takes} of ${item.permits} permits` : item.mode;

function remark(item) {
  if (item.revoked) return `revoked: ${item.revoked}`;
  if (item.waits_for) return `waits for ${item.waits_for}`;
  if (item.delay_ms) return `delayed for ${lasting(item.delay_ms)}`;
  return item.cached ? "cached" : "";
}

// The events that end a lock against its holder's will.
const LOSSES = {
  "expired": "its lease was not renewed",
  "session-ended": "its member failed, left or was partitioned",
  "lost": "its client exited, or had to release it",
};
const reason = (event) => event.reason ?? LOSSES[event.event];

const client = (name, age) => name && `${name} for ${lasting(age)}`;

const HOLDER = {
  "Holder": (lock) => who(lock.holder ?? "none", lock.owner),
  "Mode": mode,
  "Lease": (lock) => lock.token && lasting(lock.lease_remaining_ms),
  "Client": (lock) => client(lock.client, lock.held_ms),
};
const EVENT = {
  "Event": (event) => event.event,
  "Ago": (event) => lasting(event.age_ms),
  "Who": (event) => who(event.member, event.owner),
  "Reason": reason,
};

// --- Tables ------------------------------------------------------------------

// Leaves alone what is the same, so that a selection stays.
function setText(node, text) {
  if (node.textContent !== `${text ?? ""}`) node.textContent = text ?? "";
}

function fillCell(cell, value) {
  if (value?.draw) return value.draw(cell);
  if (!value?.href) return setText(cell, value);
  const anchor = cell.firstChild ?? cell.appendChild(document.createElement("a"));
  anchor.href = value.href;
  setText(anchor, value.text);
}

function fill(id, items, columns, isBad = () => false) {
  const table = element(id);
  if (!table.tHead) {
    const head = table.createTHead().insertRow();
    for (const title in columns) setText(head.appendChild(document.createElement("th")), title);
    table.createTBody();
  }
  const body = table.tBodies[0];
  const focused = body.contains(document.activeElement) && document.activeElement.href;
  table.classList.toggle("empty", items.length === 0);
  while (body.rows.length > items.length) body.deleteRow(-1);
  items.forEach((item, place) => {
    const row = body.rows[place] ?? body.insertRow();
    row.classList.toggle("bad", Boolean(isBad(item)));
    Object.entries(columns).forEach(([title, value], i) => {
      const cell = row.cells[i] ?? row.insertCell();
      cell.dataset.title = title;
      fillCell(cell, value(item, place));
    });
  });
  // The focus follows its key to another row.
  if (focused && document.activeElement.href !== focused) {
    [...body.querySelectorAll("a")].find((anchor) => anchor.href === focused)?.focus();
  }
}

// --- The page ----------------------------------------------------------------

let stream = null;
let silence = 0;
let storyIsNew = false;

function showStanding(words, {isReady = false, isStale = false}) {
  setText(element("standing"), words);
  element("standing").classList.toggle("ready", isReady);
  document.querySelector("main").classList.toggle("stale", isStale);
}

function showStory(story) {
  element("story").hidden = !story;
  if (!story) return;
  setText(element("story-key"), story.key);
  fill("holders", story.holders, {...HOLDER, "Token": (lock) => lock.token, "Note": remark});
  fill("queue", story.waiters, {
    "Waiter": (waiter, place) => `${place + 1}. ${who(waiter.waiter, waiter.owner)}`,
    "Mode": mode,
    "Client": (waiter) => client(waiter.client, waiter.waited_ms),
    "Note": remark,
  });
  fill("history", story.events.reverse(), {...EVENT, "Token": (event) => event.token}, reason);
  if (storyIsNew) element("story-key").focus();
  storyIsNew = false;
}

function showZones(zones) {
  const names = (isTolerated) => zones.filter((zone) => zone.loss_tolerated === isTolerated).map((zone) => zone.name).join(", ");
  element("zones-figure").hidden = zones.length === 0;
  setText(element("zones"), names(false) ? `not tolerated: ${names(false)}` : `tolerated: ${names(true)}`);
}

const TIME = new Intl.DateTimeFormat(undefined, {dateStyle: "short", timeStyle: "long"});
const when = (time) => time && TIME.format(new Date(time));
const result = (run) => (run.interrupted ? "interrupted" : run.exit_code);

// A bar for each run, from the start of the oldest until now.
function drawTimeline(cell, job, now) {
  const runs = [...(job.current_run ? [job.current_run] : []), ...job.history].reverse();
  const line = cell.firstChild ?? cell.appendChild(document.createElement("div"));
  line.className = "timeline";
  line.hidden = runs.length === 0;
  line.role = "img";
  const first = Math.min(...runs.map((run) => Date.parse(run.start)));
  const percent = (ms) => `${Math.min(100, (100 * ms) / Math.max(1, now - first))}%`;
  const failures = job.history.filter((run) => run.exit_code !== 0).length;
  line.ariaLabel = `${failures} of the last ${job.history.length} runs failed`;
  while (line.children.length > runs.length) line.lastChild.remove();
  runs.forEach((run, place) => {
    const bar = line.children[place] ?? line.appendChild(document.createElement("span"));
    const start = Date.parse(run.start);
    const isCurrent = run === job.current_run;
    const duration = isCurrent ? now - start : run.duration_ms ?? 0;
    bar.className = isCurrent ? "running" : run.exit_code === 0 ? "" : "failed";
    bar.style.left = percent(start - first);
    bar.style.width = percent(duration);
    // Only the bar under the pointer needs its text.
    bar.onpointerenter = () => {
      bar.title = `${when(run.start)} on ${run.host}, attempt ${run.attempt}: ${lasting(duration)}, ` +
                  (isCurrent ? "running" : `exit code ${result(run)}`);
    };
  });
}

function showJobs({jobs, more_jobs: hasMore, now}) {
  const isLate = (job) => job.overdue_ms >= LATE_MS;
  const latest = (job) => job.current_run ?? job.last_run;
  const duration = (job) => (job.current_run ? now - Date.parse(job.current_run.start) : job.last_run?.duration_ms ?? null);
  element("jobs-section").hidden = jobs.length === 0 && !element("job-filter").value;
  element("more-jobs").hidden = !hasMore;
  fill("jobs", jobs, {
    "Job": (job) => job.name,
    "State": (job) => job.state,
    "Schedule": (job) => job.schedule && `${job.schedule} (${job.time_zone})`,
    "Next tick": (job) => (isLate(job) ? `${lasting(job.overdue_ms)} overdue` : when(job.next_tick)),
    "Last start": (job) => when(latest(job)?.start) ?? "never",
    "Host": (job) => latest(job)?.host,
    "Duration": (job) => (duration(job) === null ? "" : lasting(duration(job))),
    "Exit code": (job) => (job.current_run || !job.last_run ? "" : result(job.last_run)),
    "Last runs": (job) => ({draw: (cell) => drawTimeline(cell, job, now)}),
  }, (job) => isLate(job) || job.overrun_ms > 0 || (job.last_run && job.last_run.exit_code !== 0));
}

function showWhatIsWrong({failing, failing_count: failures = 0, waits, more_waits: hasMore}) {
  element("failing-section").hidden = failures === 0;
  fill("failing", failing.slice(0, FAILING_MAX), {"Job": (job) => job.name, "Problem": (job) => job.problem});
  element("more-failing").hidden = failures <= FAILING_MAX;
  setText(element("more-failing"), `${failures} jobs are failing. They come first under Scheduled jobs.`);
  element("waits-section").hidden = waits.length === 0;
  fill("waits", waits.slice(0, WAITS_MAX), {
    "Key": link,
    "Longest wait": ({longest}) => longest.client && lasting(longest.waited_ms),
    "Waiters": (lock) => lock.waiters,
    "Waiter": ({longest}) => longest.owner || longest.client || longest.waiter,
    "Holder": (lock) => lock.owner || lock.client || lock.holder,
    "Held for": (lock) => lock.client && lasting(lock.held_ms),
  });
  element("more-waits").hidden = !hasMore && waits.length <= WAITS_MAX;
}

function show(view) {
  setText(element("problems"), view.problems.join("\n"));
  if (!view.standing) return showStanding("the agent does not answer", {isStale: true});
  showStanding(view.standing, {isReady: view.ready});
  showWhatIsWrong(view);
  document.title = `${view.name} in ${view.cluster}`;
  setText(element("title"), document.title);
  setText(element("leader"), view.members.find((member) => member.id === view.leader)?.name ?? "none");
  setText(element("voters"), `${view.voters_alive} of ${view.voters}`);
  setText(element("survives"), view.deaths === 1 ? "1 voter" : `${view.deaths} voters`);
  showZones(view.zones);
  setText(element("term"), view.term);
  // A shared lock has a row for each holder, and one queue.
  const waiters = (lock, place) => (view.locks[place - 1]?.key === lock.key ? "" : lock.waiters);
  fill("locks", view.locks, {"Key": link, ...HOLDER, "Waiters": waiters, "Note": remark},
       (lock) => lock.revoked);
  element("more").hidden = !view.more;
  showJobs(view);
  fill("members", view.members, {
    "Name": (member) => member.name,
    "Role": (member) => member.role,
    "State": (member) => member.state,
    "Address": (member) => member.address,
    "Release": (member) => member.release,
  }, (member) => ["suspect", "failed"].includes(member.state));
  element("upgrade").hidden = !view.upgrade;
  setText(element("upgrade"), `Upgrade: ${view.upgrade}.`);
  fill("events", view.events, {"Key": link, ...EVENT}, reason);
  showStory(view.story);
}

function expectNews() {
  clearTimeout(silence);
  silence = setTimeout(() => {
    showStanding("no connection: this view is out of date", {isStale: true});
    listen();
  }, SILENCE_MAX_MS);
}

function listen() {
  stream?.close();
  element("pause").ariaPressed = "false";
  const [prefix, job] = ["prefix", "job-filter"].map((id) => encode(element(id).value));
  stream = new EventSource(`live/${prefix}.${location.hash.slice(1)}.${job}.json`);
  stream.onmessage = (message) => {
    expectNews();
    show(JSON.parse(message.data));
  };
  expectNews();
}

element("pause").onclick = () => {
  if (element("pause").ariaPressed === "true") return listen();
  element("pause").ariaPressed = "true";
  stream.close();
  clearTimeout(silence);
  showStanding("paused", {});
};
element("prefix").oninput = element("job-filter").oninput = listen;
window.onhashchange = () => {
  storyIsNew = true;
  listen();
};
document.onkeydown = (event) => {
  if (event.key === "Escape") location.hash = "";
  if (event.key === "/" && event.target.tagName !== "INPUT") {
    event.preventDefault();
    element("prefix").focus();
  }
};
listen();
