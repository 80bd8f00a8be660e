// Connects the stream with the sections. Each section has a function `show…`, which updates only what changed.

import { showAlerts, takeAlerts } from "./alerts.js";
import { get } from "./api.js";
import { showBrokers, showFirstAid } from "./brokers.js";
import { showConsumers } from "./consumers.js";
import { byId, setText } from "./dom.js";
import { showFacts } from "./facts.js";
import { cut } from "./format.js";
import { showGroups } from "./groups.js";
import { showMoves, showRacks } from "./growth.js";
import { startMachine } from "./machine.js";
import { showMirrors } from "./mirrors.js";
import { showShares } from "./shares.js";
import { partitionsThemeChanged, showPartitions, showPartitionsAge, startPartitions } from "./partitions.js";
import { showRemedy } from "./remedy.js";
import { startSections } from "./sections.js";
import { Stream } from "./stream.js";
import { startTheme } from "./theme.js";
import { showTiles } from "./tiles.js";
import { addSecond, loadTimeline, startTimeline, themeChanged } from "./timeline.js";
import { showTopics, startTopics } from "./topics.js";
import { showVerdict } from "./verdict.js";

/** The current data. `behind`: the timeline and `about` must be loaded (again). `trouble`: why the server rejected the stream. */
const state = { model: undefined, about: { allowActions: false, canControlBrokers: false }, behind: true, reading: false, trouble: undefined };

const stream = new Stream({
  model(model) {
    state.model = model;
    update(showAll);
    if (state.behind) catchUp();
  },
  second({ point, markers }) {
    update(() => addSecond(point, markers));
  },
  partitions(map) {
    update(() => showPartitions(map));
  },
  alerts(list) {
    takeAlerts(list, stream.now());
    update(() => showAlerts(state.model, state.about, stream.now()));
  },
  opened() {
    state.behind = true;
    state.trouble = undefined;
    catchUp();
  },
  async refused() {
    // An EventSource gives no reason. A normal request does, for example a missing token or too many streams.
    try {
      await get("model");
      state.trouble = undefined;
    } catch (error) {
      state.trouble = error instanceof TypeError ? undefined : cut(error.message, 300);
    }
  },
  tick(connection, age) {
    showVerdict(state.model, connection, age, stream.now(), state.trouble);
  },
});

/** Loads data that the stream does not repeat. After an error, the next model triggers another try. */
async function catchUp() {
  if (state.reading) return;
  state.reading = true;
  try {
    state.about = await get("about");
    await loadTimeline();
    state.behind = false;
    showAbout();
    if (state.model) update(showAll);
  } catch (error) {
    console.warn(`not loaded yet: ${error.message}`);
  } finally {
    state.reading = false;
  }
}

function showAll() {
  const { model, about } = state;
  const now = stream.now();
  // An error in one section must not stop the others.
  const sections = [
    () => showVerdict(model, stream.connection, stream.age, now),
    () => showFirstAid(model, about),
    () => showTiles(model),
    () => showBrokers(model, about, now),
    () => showRacks(model),
    () => showMoves(model),
    () => showFacts(model),
    () => showPartitionsAge(model),
    () => showConsumers(model),
    () => showMirrors(model),
    () => showGroups(model, about, now),
    () => showShares(model),
    () => showAlerts(model, about, now),
    () => showRemedy(model, now),
    () => showTopics(model, about),
    showFoot,
  ];
  for (const section of sections) {
    try {
      section();
    } catch (error) {
      console.error(error);
    }
  }
}

function showFoot() {
  const { bootstrapServers, blindSpots } = state.model;
  setText(byId("cluster-name"), cut(state.model.currentServers ?? bootstrapServers, 80));
  setText(byId("blind-spots"), blindSpots.length ? `Currently unknown: ${cut(blindSpots.slice(0, 5).join("; "), 500)}` : "");
}

function showAbout() {
  const { version, engine, allowActions } = state.about;
  const rights = allowActions ? "actions allowed" : "read-only (start with --allow-actions to act)";
  setText(byId("about"), [`StreamSocial ${cut(String(version ?? ""), 40)}`.trim(), engine && `engine ${cut(engine, 40)}`, rights].filter(Boolean).join(" · "));
}

let updates = 0;
/** Measures the time of an update. The browser tests check that it stays within its limit. */
function update(work) {
  const start = performance.now();
  work();
  performance.measure("update", { start, end: performance.now() });
  updates += 1;
  if (updates % 500 === 0) performance.clearMeasures("update");
}

showTiles(undefined);
startSections();
startTimeline();
startMachine();
startPartitions();
startTopics();
startTheme(() => {
  themeChanged();
  partitionsThemeChanged();
});
stream.start();
