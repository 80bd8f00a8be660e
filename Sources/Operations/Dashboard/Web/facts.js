// The lines below the brokers' table: failures tolerated, quorum, test events and errors by code.

import { byId, element, keep, setAttribute, setText } from "./dom.js";
import { count, cut, isKnown, latency, plural, rate } from "./format.js";

const listedMax = 12;

const facts = [
  ["tolerance", "Tolerance", "How many more brokers can fail before writes are refused or there is no controller, and why", tolerance],
  ["quorum", "Quorum", "The voters, and how many records each is behind the leader", quorum],
  ["canary", "Canary", "Records written with acks=all and read back through every broker", canary],
  ["errors", "Errors now", "Errors per second, by Kafka's error code", errors],
];

export function showFacts(model) {
  keep(byId("facts"), facts, ([name]) => name, ([, label, title]) => {
    const row = element("div", { title }, element("dt", { text: label }), element("dd"));
    return row;
  }, (row, [, , , read]) => {
    const { text, tone } = read(model);
    setText(row.lastChild, text);
    setAttribute(row, "data-tone", tone);
  });
}

function tolerance({ tolerance: { failures, writesBlocked, reason, racks, machines, remedy } }) {
  const most = writesBlocked === true ? "writes are refused" : isKnown(failures) ? `${plural(failures, "more failure")}` : "unknown";
  const ofRacks = isKnown(racks) ? `; ${racks === 0 ? "no rack" : plural(racks, "rack")} may fail` : "";
  const ofMachines = isKnown(machines) ? `; ${machines === 0 ? "no machine" : plural(machines, "machine")} may fail` : "";
  const advice = remedy ? `; “${remedy.command}” ${cut(remedy.reason, 400)}` : "";
  return { text: `${most}: ${cut(reason, 400)}${ofRacks}${ofMachines}${advice}`, tone: writesBlocked === true || failures === 0 ? "warn" : undefined };
}

function quorum({ controller }) {
  if (!isKnown(controller.id) && controller.voters.length === 0) return { text: "unknown" };
  const voters = controller.voters.slice(0, listedMax).map((voter) =>
    voter.id === controller.id ? `${voter.id} (leader)` : `${voter.id} (${isKnown(voter.lag) ? `${count(voter.lag)} behind` : "unknown"})`);
  const observers = controller.observers.length ? `; ${plural(controller.observers.length, "observer")}` : "";
  const epoch = isKnown(controller.leaderEpoch) ? `epoch ${count(controller.leaderEpoch)}` : "epoch unknown";
  const mark = isKnown(controller.highWatermark) ? `, high watermark ${count(controller.highWatermark)}` : "";
  return { text: `${epoch}${mark}; voters ${voters.join(", ") || "unknown"}${observers}` };
}

function canary({ canary: { brokers, endToEndPercentile99 } }) {
  if (brokers.length === 0) return { text: "unknown" };
  // Of many brokers, those that fail come first, and then the slowest.
  const badness = (broker) => (broker.ok === false ? Number.MAX_SAFE_INTEGER : broker.ok ? broker.produceMilliseconds ?? 0 : -1);
  const listed = brokers.length > listedMax ? [...brokers].sort((a, b) => badness(b) - badness(a)).slice(0, 3) : brokers;
  const each = listed.map((broker) => {
    if (broker.ok === undefined) return `broker ${broker.id}: unknown`;
    if (!broker.ok) return `broker ${broker.id}: fails${broker.error === undefined ? "" : ` (${cut(broker.error, 80)})`}`;
    return `broker ${broker.id}: ${latency(broker.produceMilliseconds)} / ${latency(broker.endToEndMilliseconds)}`;
  });
  return { text: `${listed === brokers ? "" : `the worst of ${brokers.length}, `}produce / end-to-end latency: ${each.join("; ")}; end-to-end p99 ${latency(endToEndPercentile99)}`, tone: brokers.some((broker) => broker.ok === false) ? "warn" : undefined };
}

function errors({ traffic, canary: { brokers } }) {
  const found = traffic.errorsPerSecond.filter((entry) => entry.perSecond > 0);
  const retries = (traffic.retriesPerSecond ?? []).reduce((sum, entry) => sum + entry.perSecond, 0);
  const retried = retries > 0 ? `; clients retry ${rate(retries)}/s, which users do not notice` : "";
  // "none" is true only if a broker was checked.
  if (found.length === 0) return { text: brokers.some((broker) => broker.ok !== undefined) ? `none${retried}` : "unknown" };
  return { text: found.slice(0, listedMax).map((entry) => `${cut(entry.code, 60)} ${rate(entry.perSecond)}/s`).join(", ") + retried, tone: "warn" };
}
