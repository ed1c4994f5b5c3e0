// The vertical layout: time, faults, nodes, locks.

const kAxisHeight = 24;
const kFaultsHeight = 26;
const kTestHeight = 20;
const kBarHeight = 11;
const kWaitHeight = 3;
const kStripHeight = 15;
const kNodeHeightMin = 42;
const kNodeHeightMax = 104;
const kLocksShare = 0.4;  // of the first screen, at most

// Gives each span a level, such that spans of one level do not overlap. Spans must
// be sorted by their beginning. Returns the number of levels.
function stack(spans, levelsMax) {
  const ends = [];
  for (const span of spans) {
    let level = ends.findIndex((end) => end <= span.begin);
    if (level < 0) level = Math.min(ends.length, levelsMax - 1);
    ends[level] = Math.max(span.end, ends[level] ?? 0);
    span.level = level;
  }
  return ends.length;
}

// The rows of locks never change, but each can be hidden. Contested locks come first,
// then those that the violation names, then the busiest.
function lockRows(run) {
  const rows = run.keys.map((key) => {
    const of = (spans) => spans.filter((span) => span.key === key);
    const row = {key, holds: of(run.holds), beliefs: of(run.beliefs), waits: of(run.waits)};
    const holdLevels = Math.max(stack(row.holds, 4), 1);
    const beliefLevels = Math.max(stack(row.beliefs, 4), 1);
    const waitLevels = stack(row.waits, 6);
    row.beliefTop = 5 + holdLevels * (kBarHeight + 1);
    row.waitTop = row.beliefTop + beliefLevels * (kBarHeight + 1) + 1;
    row.height = row.waitTop + waitLevels * (kWaitHeight + 1) + 5;
    const overlaps = of(run.overlaps);
    row.contested = overlaps.filter(({excuse}) => excuse === "")
        .map(({begin, end, hosts}) => ({begin, end, hosts}));
    row.excused = overlaps.filter(({excuse}) => excuse !== "");
    return row;
  });
  const contestedAt = (row) => row.contested[0]?.begin ?? Number.MAX_VALUE;
  const uses = (row) => row.holds.length + row.waits.length;
  const words = run.violation === undefined ? [] : run.heading.sentence.split(/[\s,:;]+/);
  const isNamed = (row) => words.includes(row.key);
  return rows.sort((a, b) =>
      contestedAt(a) - contestedAt(b) || isNamed(b) - isNamed(a) || uses(b) - uses(a));
}

function layOut(run, filter, allLockRows, heightWanted) {
  let y = kAxisHeight;
  const layout = {faults: {y, height: kFaultsHeight}, locks: [], nodes: [], laneOf: new Map()};
  y += kFaultsHeight;
  if (filter.showsNotes() && run.notesOf[0].length > 0) {
    layout.test = {host: 0, y, noteY: y + kTestHeight / 2};
    y += kTestHeight;
  }
  const rows = allLockRows.filter((row) => filter.showsKey(row.key));
  const forLocks = Math.min(rows.reduce((sum, row) => sum + row.height, 0), heightWanted * kLocksShare);
  const hosts = [];
  for (let host = 1; host <= run.hosts; ++host) {
    if (filter.showsNode(host)) hosts.push(host);
  }
  const each = (heightWanted - y - forLocks - 8) / Math.max(hosts.length, 1);
  const height = Math.min(Math.max(each, kNodeHeightMin), kNodeHeightMax);
  for (const host of hosts) {
    const lane = {host, y, height, middle: y + height / 2, noteY: y + height / 2 - kStripHeight};
    layout.nodes.push(lane);
    layout.laneOf.set(host, lane);
    y += height;
  }
  layout.nodesEnd = y;
  layout.noteRows = filter.showsNotes() ? [layout.test ?? [], layout.nodes].flat() : [];
  for (const row of rows) {
    layout.locks.push({...row, y});
    y += row.height;
  }
  layout.height = y + 8;
  return layout;
}
