// The verdict: one word with its icon and colour, and a sentence. If the data is stale or missing, the page shows that
// instead, because an old "healthy" is worse than no answer.

import { byId, element, icon, keep, setAttribute, setHidden, setText } from "./dom.js";
import { clock, clockOrDate, cut, isKnown, plural, span } from "./format.js";

const words = { healthy: "Healthy", degraded: "Degraded", unavailable: "Unavailable", unknown: "Unknown" };
const reasonsMax = 6;
const severityIcons = { critical: "unavailable", warning: "degraded", info: "info" };

let heard; // the last announcement to screen readers: word, important reasons, and failures tolerated

export function showVerdict(model, connection, age, now, trouble) {
  const state = shown(model, connection, age, now, trouble);
  const root = document.documentElement;
  setAttribute(root, "data-verdict", state.word);
  setAttribute(root, "data-connection", connection === "absent" ? "stale" : connection);
  setAttribute(byId("verdict-icon"), "href", `#icon-${state.icon}`);
  setText(byId("verdict-word"), state.title);
  setText(byId("verdict-since"), state.since === undefined ? "" : `for ${span(now - state.since)}, since ${clockOrDate(state.since, now)}`);
  setText(byId("verdict-headline"), state.headline ?? "");
  setText(byId("verdict-sentence"), state.sentence);
  const power = connection === "live" ? cut(model.power?.sentence ?? "", 1000) : "";
  setText(byId("verdict-power"), power);
  setHidden(byId("verdict-power"), power === "");
  setText(byId("freshness-text"), freshness(connection, age));

  // The list shows only reasons that the sentence does not mention.
  const untold = connection === "live" ? model.verdict.reasons.filter((reason) => !model.verdict.sentence.includes(reason.text)) : [];
  const reasons = untold.slice(0, reasonsMax);
  const list = byId("verdict-reasons");
  setHidden(list, reasons.length === 0);
  const nth = new Map(); // several reasons can have the same code, for different brokers
  keep(list, reasons, (reason) => {
    nth.set(reason.code, (nth.get(reason.code) ?? 0) + 1);
    return `${reason.code} ${reason.severity} ${nth.get(reason.code)}`;
  }, (reason) =>
    element("li", {}, icon(severityIcons[reason.severity] ?? "info", reason.severity), element("span")),
    (item, reason) => setText(item.lastChild, inLocalTime(cut(reason.text, 300), model.at).replace(/\(\w+ timed out after [^)]*\)/, "(timeout)")));
  showDetails(Boolean(state.headline), reasons.filter((reason) => reason.severity !== "info").length);
  const unwell = connection === "live" && hasRemedy(model);
  setHidden(byId("verdict-link"), !unwell);
  setHidden(byId("nav-remedy"), !unwell);
  const title = `${state.title} · StreamSocial`;
  if (document.title !== title) document.title = title;

  announce(state, connection === "live" ? model : undefined);
}

/** The sentence repeats the headline at length, so it is collapsed unless there is no headline. */
function showDetails(hasHeadline, warnings) {
  const summary = byId("verdict-more");
  if (summary.hidden === hasHeadline) byId("verdict-details").open = !hasHeadline;
  setHidden(summary, !hasHeadline);
  setText(summary, warnings ? `Details, with ${plural(warnings, "warning")}` : "Details");
}

/** Announces only news to screen readers: a new word, a new reason, the loss of the last reserve. Not the running time. */
function announce(state, model) {
  const reasons = (model?.verdict.reasons ?? []).filter((reason) => reason.severity !== "info");
  const now = { title: state.title, reasons: new Set(reasons.map(identity)), failures: model?.tolerance.failures ?? heard?.failures };
  const before = heard;
  heard = now;
  if (before?.title !== now.title) {
    byId("verdict-announcement").textContent = `${state.title}. ${state.headline || state.sentence}`;
    return;
  }
  const fresh = reasons.filter((reason) => !before.reasons.has(identity(reason)));
  const words = fresh.slice(0, reasonsMax).map((reason) => inLocalTime(cut(reason.text, 300), model.at));
  const isSpent = now.failures === 0 && isKnown(before.failures) && before.failures > 0;
  if (isSpent && !fresh.some((reason) => reason.code === "at-min-isr")) words.push("no further failure tolerated");
  if (words.length) byId("verdict-announcement").textContent = `${state.title}: ${words.join("; ")}.`;
}

/** Two reasons are the same if their code and broker are the same. Numbers and times in them may change. */
const identity = (reason) => `${reason.code} ${/^broker \d+/.exec(reason.text)?.[0] ?? ""}`;

export const hasRemedy = (model) =>
  model.verdict.word !== "healthy" && (model.nextCommands.length > 0 || model.troubledPartitions.length > 0);

function shown(model, connection, age, now, trouble) {
  const why = trouble === undefined ? "the dashboard's server does not answer" : `the dashboard's server reports: ${trouble}`;
  if (!model) {
    return connection === "absent"
      ? { word: "unknown", icon: "stale", title: "No data", sentence: `Retrying every second; ${why}.` }
      : { word: "unknown", icon: "unknown", title: "Connecting", sentence: "No information about the cluster yet." };
  }
  if (connection === "stale") {
    return {
      word: "unknown", icon: "stale", title: "Stale",
      sentence: `The data is ${span(age)} old: ${why}. The page shows the state at ${clockOrDate(model.at, now)}; the last verdict was “${words[model.verdict.word] ?? "Unknown"}”.`,
    };
  }
  const word = words[model.verdict.word] ? model.verdict.word : "unknown";
  return { word, icon: word, title: words[word], headline: cut(model.verdict.headline ?? "", 300), since: model.verdict.since, sentence: inLocalTime(withoutWord(model.verdict.sentence), model.at) };
}

/** Removes the verdict's word and duration at the beginning of the sentence, because the headline already has them. */
function withoutWord(sentence) {
  const fit = cut(sentence, 1000);
  const rest = fit.replace(/^[A-Z]+( for [^:]*)?:\s*/, "");
  return rest === "" ? fit : rest.charAt(0).toUpperCase() + rest.slice(1);
}

/** Converts times in sentences from UTC to the browser's time, which the rest of the page uses. */
function inLocalTime(text, at) {
  return text.replace(/\b(\d\d):(\d\d):(\d\d) UTC\b/g, (_, hour, minute, second) => {
    const time = new Date(at);
    time.setUTCHours(Number(hour), Number(minute), Number(second), 0);
    return clock(time.getTime());
  });
}

function freshness(connection, age) {
  if (connection === "live") return age < 1500 ? "live" : `${span(age)} old`;
  if (connection === "connecting") return "connecting…";
  return age === undefined ? "no data" : `stale, ${span(age)} old`;
}
