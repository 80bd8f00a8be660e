import { now } from "./ids.js";

/** Creates an element with attributes, listeners (`onclick`) and children. Null and false are skipped. */
export function make(tag, given = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(given)) {
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (value !== null && value !== undefined && value !== false) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.flat().filter((child) => child !== null && child !== undefined && child !== false));
  return element;
}

export function icon(name) {
  const picture = document.createElementNS("http://www.w3.org/2000/svg", "svg");
  const use = document.createElementNS("http://www.w3.org/2000/svg", "use");
  use.setAttribute("href", `#${name}`);
  picture.setAttribute("aria-hidden", "true");
  picture.append(use);
  return picture;
}

/** Makes `list` show `items`. Existing elements stay, so the focus and the scroll position do not change. */
export function show(list, items, key, makeOne) {
  const known = new Map([...list.children].map((child) => [child.dataset.key, child]));
  const wanted = items.map((item) => {
    const name = String(key(item));
    const element = known.get(name) ?? makeOne(item);
    if (known.delete(name)) element.update?.(item);
    element.dataset.key = name;
    return element;
  });
  for (const gone of known.values()) gone.remove();
  wanted.forEach((element, index) => {
    if (list.children[index] !== element) list.insertBefore(element, list.children[index] ?? null);
  });
}

const units = [["day", 86_400_000], ["hour", 3_600_000], ["minute", 60_000]];
const relative = new Intl.RelativeTimeFormat("en", { numeric: "auto", style: "narrow" });

function ago(time) {
  const past = now() - time;
  const year = past > 300 * 86_400_000 ? "numeric" : undefined;
  if (past > 7 * 86_400_000) return new Date(time).toLocaleDateString("en", { day: "numeric", month: "short", year });
  for (const [unit, length] of units) if (past >= length) return relative.format(-Math.floor(past / length), unit);
  return "now";
}

/** Shows how long ago something happened. `tellTimes` updates it. */
export function when(time) {
  return make("time", { datetime: new Date(time).toISOString() }, ago(time));
}

export function tellTimes() {
  for (const element of document.querySelectorAll("time")) element.textContent = ago(Date.parse(element.dateTime));
}

export function count(number, one, many = `${one}s`) {
  return `${number.toLocaleString("en")} ${number === 1 ? one : many}`;
}

/** Announces text to screen readers. */
export function say(text) {
  document.getElementById("said").textContent = text;
}
