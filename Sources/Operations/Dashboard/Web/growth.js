// What a cluster has once it grows: racks with a mark for each broker, nodes that are only controllers, and moves.

import { byId, element, icon, keep, setAttribute, setHidden, setText, tableHead, tableRow } from "./dom.js";
import { bytes, count, cut, plural, rate } from "./format.js";
import { stateOf, states } from "./machine.js";

/**
 * The parts of the model that are used here. The Swift types of the same names describe them.
 * @typedef {{id: number, state: string, rack?: string, isVoter?: boolean, isController: boolean, standing?: string,
 *   leaders: number, replicas: number, eventsInPerSecond?: number}} BrokerView
 * @typedef {{id: number, isActive: boolean, isVoter: boolean, isLive?: boolean}} ControllerNodeView
 * @typedef {{topic: string, partition: number, from: number[], to: number[], bytes?: number, bytesCopied?: number}} Move
 * @typedef {{isUnderWay: boolean, sentence: string, left: number, done?: number, partitions: Move[]}} MovesView
 * @typedef {{name?: string, serving: number, leaders: number, eventsInPerSecond?: number}} RackView
 * @typedef {{brokers: BrokerView[], racks?: RackView[], controllers?: ControllerNodeView[], moves?: MovesView,
 *   canary: {brokers: {id: number, ok?: boolean}[]}}} ClusterModel
 * @typedef {{id: number, tone: string, icon?: string, title: string}} Mark
 * @typedef {{name: string, summary: string, marks: Mark[]}} Shelf
 */

/** With more brokers than this, they are shown by rack. */
export const fewBrokersMax = 12;

/**
 * The brokers that differ from the rest, the worst first.
 * @param {ClusterModel} model
 */
export function notableBrokers({ brokers, canary }) {
  const failing = new Set(canary.brokers.filter((probe) => probe.ok === false).map((probe) => probe.id));
  /** @param {BrokerView} broker */
  const rank = (broker) => (broker.state !== "RUNNING" || failing.has(broker.id) ? 0 : broker.standing ? 1 : broker.isVoter ? 2 : 3);
  return brokers.filter((broker) => rank(broker) < 3).sort((a, b) => rank(a) - rank(b) || a.id - b.id);
}

/** @param {ClusterModel} model */
export function showRacks(model) {
  const shelves = (model.racks ?? []).map((rack) => {
    const here = model.brokers.filter((broker) => broker.rack === rack.name);
    const load = `leads ${count(rack.leaders)}, ${rate(rack.eventsInPerSecond)} events/s`;
    const name = rack.name === undefined ? "No rack" : `Rack ${cut(rack.name, 60)}`;
    return { name, summary: `${rack.serving} of ${here.length} serve, ${load}`, marks: here.map(brokerMark) };
  });
  if (shelves.length === 0 && model.brokers.length > fewBrokersMax) {
    shelves.push({ name: "All brokers", summary: "without racks", marks: model.brokers.map(brokerMark) });
  }
  if (model.controllers) {
    const voters = model.controllers.filter((node) => node.isVoter).length;
    const summary = `${plural(voters, "voter")}, ${model.controllers.length - voters} standby`;
    shelves.push({ name: "Only controllers", summary, marks: model.controllers.map(controllerMark) });
  }
  setHidden(byId("racks"), shelves.length === 0);
  keep(byId("racks"), shelves, (/** @type {Shelf} */ shelf) => shelf.name, makeShelf, showShelf);
}

/**
 * @param {BrokerView} broker
 * @returns {Mark}
 */
function brokerMark(broker) {
  const state = states[/** @type {keyof states} */ (stateOf(broker))];
  const signs = new Map([["joining", "up"], ["draining", "down"]]);
  const sign = state !== states.RUNNING ? state.icon : broker.isController ? "crown" : signs.get(broker.standing ?? "");
  const words = [state.label, broker.isController && "controller", broker.standing, plural(broker.replicas, "replica")];
  return { id: broker.id, tone: state.tone, icon: sign, title: `Broker ${broker.id}: ${words.filter(Boolean).join(", ")}` };
}

/**
 * @param {ControllerNodeView} node
 * @returns {Mark}
 */
function controllerMark({ id, isActive, isVoter, isLive }) {
  const state = isLive === undefined ? states.UNKNOWN : isLive ? states.RUNNING : states.FAILED;
  const title = `Controller ${id}: ${state.label}, ${isActive ? "active" : isVoter ? "voter" : "standby"}`;
  return { id, tone: state.tone, icon: isLive ? (isActive ? "crown" : undefined) : state.icon, title };
}

const makeShelf = () => element("div", {}, element("dt", {}, element("b"), element("span")), element("dd"));

/**
 * @param {HTMLElement} row
 * @param {Shelf} shelf
 */
function showShelf(row, { name, summary, marks }) {
  setText(row.querySelector("b"), name);
  setText(row.querySelector("dt span"), summary);
  keep(row.lastChild, marks, (/** @type {Mark} */ mark) => `${mark.id} ${mark.icon}`,
    (/** @type {Mark} */ mark) => element("span", { class: "pill", role: "img" }, mark.icon && icon(mark.icon), String(mark.id)),
    (/** @type {HTMLElement} */ pill, /** @type {Mark} */ mark) => {
      setAttribute(pill, "data-tone", mark.tone);
      for (const attribute of ["title", "aria-label"]) setAttribute(pill, attribute, mark.title);
    });
}

const moveColumns = [
  { name: "partition", label: "Partition", class: "name" },
  { name: "from", label: "From broker" },
  { name: "to", label: "To broker" },
  { name: "copied", label: "Copied", class: "number", width: 8 },
  { name: "size", label: "Size", class: "number", width: 8 },
];

/** @param {ClusterModel} model */
export function showMoves({ moves }) {
  setHidden(byId("moves"), !moves?.isUnderWay);
  if (!moves?.isUnderWay) return;
  if (!byId("moves-head")?.firstChild) tableHead(byId("moves-head"), moveColumns);
  setText(byId("moves-summary"), cut(moves.sentence, 400));
  // Without a value, the bar only shows that something happens.
  setAttribute(byId("moves-progress"), "value", moves.done === undefined || moves.left === 0 ? undefined : moves.done / (moves.done + moves.left));
  setHidden(byId("moves-list"), moves.partitions.length === 0);
  const name = (/** @type {Move} */ move) => `${cut(move.topic, 120)}-${move.partition}`;
  keep(byId("moves-rows"), moves.partitions, name, () => tableRow(moveColumns, "partition"),
    (/** @type {{named: Record<string, HTMLElement>}} */ { named }, /** @type {Move} */ move) => {
      setText(named.partition, name(move));
      setText(named.from, move.from.join(", "));
      setText(named.to, move.to.join(", "));
      setText(named.copied, bytes(move.bytesCopied));
      setText(named.size, bytes(move.bytes));
    });
}
