// Alerts: first those that fire now, each with what to do, then the history with durations.

import { path, post } from "./api.js";
import { byId, element, icon, keep, notice, setAttribute, setHidden, setPill, setText, setTextWithCode } from "./dom.js";
import { clockOrDate, cut, plural, span } from "./format.js";
import { recordAddress } from "./skip.js";

const firingMax = 100;
const alikeMax = 3;
const announcedMax = 3;
const historyMax = 200;

const severities = { critical: ["bad", "unavailable", "critical"], warning: ["warn", "degraded", "warning"], info: ["idle", "info", "info"] };
const severityOf = (alert) => (Object.hasOwn(severities, alert.severity) ? alert.severity : "info");

let list = { firing: [], history: [] };
let heard; // ids of the critical alerts in the previous list

export function takeAlerts(newList, now) {
  list = newList;
  announce(now);
}

/** Announces new critical alerts to screen readers. When the page opens, the verdict already mentions the present ones. */
function announce(now) {
  const critical = list.firing.filter((alert) => severityOf(alert) === "critical" && !hasRecovered(alert));
  const fresh = heard === undefined ? [] : critical.filter((alert) => !heard.has(alert.id) && !isSilenced(alert, now));
  heard = new Set(critical.map((alert) => alert.id));
  if (fresh.length === 0) return;
  const words = fresh.slice(0, announcedMax).map((alert) => `Critical alert ${cut(alert.name, 80)}: ${cut(alert.summary, 300)}.`);
  if (fresh.length > announcedMax) words.push(`${plural(fresh.length - announcedMax, "more critical alert")}.`);
  byId("alerts-announcement").textContent = words.join(" ");
}

/** Also called every second, for the durations. */
export function showAlerts(model, about, now) {
  const { firing, history } = list;
  const counter = byId("nav-alerts");
  // Silenced alerts are listed but not counted.
  const recovered = firing.filter(hasRecovered).length;
  const loud = firing.filter((alert) => !isSilenced(alert, now) && !hasRecovered(alert)).length;
  const silenced = firing.length - loud - recovered;
  setHidden(counter, loud === 0);
  setText(counter, String(loud));
  const words = [];
  if (loud) words.push(`${plural(loud, "alert")} ${loud === 1 ? "fires" : "fire"}`);
  if (recovered) words.push(`${recovered} recovered`);
  if (silenced) words.push(`${silenced} silenced`);
  setText(byId("alerts-summary"), words.join(", "));
  setHidden(byId("alerts-empty"), firing.length > 0);
  // When a rack fails, the first of its brokers stand for all.
  const alike = (alert) => firing.filter((other) => other.name === alert.name && /^broker \d+$/.test(other.subject ?? ""));
  const folded = firing.filter((alert) => alike(alert).indexOf(alert) >= alikeMax);
  const names = [...new Set(folded.map((alert) => alert.name))];
  setHidden(byId("alerts-alike"), folded.length === 0);
  setText(byId("alerts-alike"), names.map((name) => `${cut(name, 80)} also for broker ${folded.filter((alert) => alert.name === name).map((alert) => alert.subject.slice("broker ".length)).sort((a, b) => a - b).join(", ")}.`).join(" "));
  keep(byId("alerts-firing"), firing.filter((alert) => !folded.includes(alert)).slice(0, firingMax), (alert) => alert.id, makeFiring, (item, alert) => showFiring(item, alert, model, about, now));

  setHidden(byId("alerts-past"), history.length === 0);
  setText(byId("alerts-past-count"), String(history.length));
  keep(byId("alerts-history"), history.slice(0, historyMax), (alert) => `${alert.id} ${alert.firedAt}`, (alert) => {
    const pill = element("span");
    setPill(pill, ...severities[severityOf(alert)]);
    const end = alert.recoveredAt ?? alert.clearedAt;
    const lasted = end === undefined ? "not known" : span(end - alert.firedAt);
    return element("tr", {},
      element("td", {}, pill), element("td", { class: "name", text: cut(alert.name, 80) }),
      element("td", { class: "name", text: cut(alert.subject ?? "", 120) }), element("td", { class: "name", text: cut(alert.summary, 300) }),
      element("td", { class: "nowrap" }), element("td", { class: "number", text: lasted }));
  }, (row, alert) => setText(row.cells[4], clockOrDate(alert.firedAt, now)));
}

function makeFiring(alert) {
  const item = element("li", { class: "alert" });
  item.pill = element("span");
  item.name = element("strong");
  item.subject = element("span", { class: "subject" });
  item.duration = element("span", { class: "since" });
  item.marks = element("span", { class: "since" });
  item.summary = element("p");
  item.action = element("span");
  item.acknowledge = element("button", { type: "button", class: "small", text: "Acknowledge", onclick: () => acknowledge(alert) });
  item.silence = element("button", { type: "button", class: "small", onclick: () => silence(item.alert.name, item.silenced ? 0 : 30) });
  item.record = element("a", { class: "button small", text: "Show the record" });
  item.buttons = element("div", { class: "alert-buttons" }, item.acknowledge, item.silence);
  item.append(
    element("div", { class: "alert-text" },
      element("div", { class: "alert-head" }, item.pill, item.name, item.subject, item.duration, item.marks),
      item.summary, element("p", { class: "next" }, icon("level"), item.action)),
    item.record, item.buttons);
  return item;
}

function showFiring(item, alert, model, about, now) {
  item.alert = alert;
  const look = hasRecovered(alert) ? ["good", "healthy", "recovered"] : severities[severityOf(alert)];
  setAttribute(item, "data-tone", look[0]);
  setPill(item.pill, ...look);
  setText(item.name, cut(alert.name, 80));
  setText(item.subject, cut(alert.subject ?? "", 120));
  setText(item.duration, hasRecovered(alert)
    ? `lasted ${span(alert.recoveredAt - alert.firedAt)}, ended at ${clockOrDate(alert.recoveredAt, now)}`
    : `for ${span(now - alert.firedAt)}, since ${clockOrDate(alert.firedAt, now)}`);
  const marks = [];
  if (alert.acknowledgedAt !== undefined) marks.push(`acknowledged by ${cut(alert.acknowledgedBy ?? "someone", 60)} at ${clockOrDate(alert.acknowledgedAt, now)}`);
  if (isSilenced(alert, now)) marks.push(`silenced until ${clockOrDate(alert.silencedUntil, now)}`);
  setText(item.marks, marks.join(", "));
  setText(item.summary, cut(alert.summary, 500));
  setTextWithCode(item.action, cut(alert.action, 2000));
  const isAboutStuck = ["GroupStalled", "GroupStopped"].includes(alert.name) && !hasRecovered(alert);
  const group = isAboutStuck ? model?.groups.find((one) => `group ${one.name}` === alert.subject) : undefined;
  const address = group && recordAddress(model, group, group.stuck);
  setAttribute(item.record, "href", address);
  setHidden(item.record, address === undefined);
  setHidden(item.buttons, !about.allowActions);
  if (alert.acknowledgedAt !== undefined && document.activeElement === item.acknowledge) item.silence.focus();
  setHidden(item.acknowledge, alert.acknowledgedAt !== undefined);
  setText(item.silence, isSilenced(alert, now) ? "End silence" : "Silence 30 min");
  item.silenced = isSilenced(alert, now);
}

/** The cause is gone, but the alert is still watched for some time. */
const hasRecovered = (alert) => alert.state === "recovered" && alert.recoveredAt !== undefined;
const isSilenced = (alert, now) => alert.silencedUntil !== undefined && alert.silencedUntil > now;

async function acknowledge(alert) {
  try {
    await post(`alerts/${path(alert.id)}/acknowledge`, { by: "dashboard" });
  } catch (error) {
    notice(`Not acknowledged: ${error.message}`);
  }
}

/** Sends no webhooks for alerts with this name for some minutes. Zero ends the silence. */
async function silence(name, minutes) {
  try {
    await post("alerts/silences", { name, minutes });
  } catch (error) {
    notice(`Not silenced: ${error.message}`);
  }
}
