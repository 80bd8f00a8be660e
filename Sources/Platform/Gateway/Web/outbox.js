// The browser keeps every action until the gateway confirms that it is in the log, also during outages and when the page is
// closed. An event is sent again with the same id, so it counts once.

import { ask, Problem, query } from "./api.js";
import { adjustClock, eventID, now, timeOf } from "./ids.js";

const PREFIX = "outbox:";
const MAKES_POST = new Set(["post", "comment", "share"]);
/** With a new id, any other event could undo what the user has done since on another device. */
const NEVER_EXPIRES = new Set([...MAKES_POST, "delete", "account_deleted", "lock", "block", "remove_follower", "report", "view", "mark_read"]);
/** The gateway accepts ids that are up to seven days old. A little earlier, we give an event a new one. */
const OLDEST = 7 * 86_400_000 - 3_600_000;

export const outbox = new EventTarget();

// Each event has an item of its own in the browser's storage, so two open pages cannot overwrite each other's events. The keys
// begin with the time, and have the order of the events.
const keys = () => Object.keys(localStorage).filter((key) => key.startsWith(PREFIX)).sort();
const keyOf = (id) => keys().find((key) => read(key)?.id === id);

function read(key) {
  try {
    return JSON.parse(localStorage.getItem(key));
  } catch {
    return null;
  }
}

function write(key, event) {
  try {
    localStorage.setItem(key, JSON.stringify(event));
  } catch {
    throw new Problem(0, { message: "This was not saved, because the browser has no space left for this page." });
  }
  outbox.dispatchEvent(new Event("change"));
}

/** Events that the gateway has not confirmed yet, in their order. */
export const waiting = () => keys().map(read).filter((event) => event?.id);

/** Stores the event and sends it as soon as possible. Throws if it cannot be stored. */
export function send(event) {
  const whole = { id: eventID(), ...event };
  const last = parseInt(keys().at(-1)?.slice(PREFIX.length)) || 0;
  write(`${PREFIX}${Math.max(Date.now(), last + 1)}-${whole.id}`, whole);
  drain();
  return whole;
}

export function forget(id) {
  localStorage.removeItem(keyOf(id));
  outbox.dispatchEvent(new Event("change"));
}

let isSending = false;
let timer;
let failures = 0;
/** The new id of the last event that was sent again after `superseded`. */
let repeated;
/** Users whom the token is not valid for. Their events wait until they log in again. */
const loggedOut = new Set();

const next = () => waiting().find((event) => !event.refused && !loggedOut.has(String(event.user_id)));

/** Sends all waiting events, one after the other, because order matters: for example follow, then unfollow. */
export async function drain() {
  clearTimeout(timer);
  if (isSending) return;
  isSending = true;
  loggedOut.clear();
  try {
    // Only one open page sends at a time, if the browser supports locks.
    await (navigator.locks ? navigator.locks.request(PREFIX, sendAll) : sendAll());
    failures = 0;
    tell("sending", null);
  } catch (problem) {
    failures += 1;
    tell("sending", problem);
    const wait = problem.wait * 1000 || Math.min(10_000, 250 * 2 ** failures);
    // A random delay, so that not all pages send at the same moment after an outage.
    timer = setTimeout(drain, wait * (1 + Math.random() / 2));
  }
  isSending = false;
  // An event may have come after the last look at the list.
  if (!failures && next()) drain();
}

async function sendAll() {
  for (let event; (event = next()); ) {
    try {
      if (!isOld(event)) succeed(event, await submit(event));
      else if (MAKES_POST.has(event.type) && (await isThere(event))) succeed(event, { id: event.id });
      else if (hasExpired(event)) refuse(event, new Problem(409, { message: `An action (${event.type}) could not be sent for a week. Repeat it if you still want it.` }));
      // It is not in the log, or it creates no post and can be repeated without harm.
      else change(event.id, { id: eventID() });
    } catch (problem) {
      if (problem.code === "superseded") {
        // A click of just now has lost to a slow clock. An older action has lost to the user's later one on another device.
        const mayRepeat = isFresh(event) && event.id !== repeated;
        adjustClock(problem.time);
        if (mayRepeat) change(event.id, { id: (repeated = eventID()) });
        else refuse(event, problem);
      } else if (problem.status === 409 && problem.time) {
        adjustClock(problem.time);
        // With the corrected clock, the event may be old; the next round handles that. Otherwise its id was in the future, so
        // the gateway never accepted it.
        if (!isOld(event)) change(event.id, { id: eventID() });
      } else if (problem.status === 403 && problem.user && String(problem.user) !== String(event.user_id)) {
        loggedOut.add(String(event.user_id));
      } else if (!(problem instanceof Problem) || isTemporary(problem)) throw problem;
      else refuse(event, problem);
    }
  }
}

/** @param {{id: string, type: string}} event */
async function submit(event) {
  const kept = await ask("events", event.type === "post" ? { ...event, repliers: undefined } : event);
  if (!kept.superseded_fields) return kept;
  // This device's clock is slow. An event without an id gets the gateway's time.
  if (isFresh(event)) return ask("events", { ...event, id: undefined });
  throw new Problem(409, { message: `Not saved, because you changed it later on another device: ${kept.superseded_fields.join(", ")}.` });
}

const isFresh = (/** @type {{id: string}} */ { id }) => now() - timeOf(id) < 10_000;
const isOld = ({ id }) => now() - timeOf(id) > OLDEST;
// The key has the browser's time, so a wrong clock does not expire a new event.
const hasExpired = ({ id, type }) => !NEVER_EXPIRES.has(type) && Date.now() - parseInt(keyOf(id)?.slice(PREFIX.length)) > OLDEST;
const isTemporary = ({ status }) => status === 0 || status === 401 || status === 429 || status >= 500;

function succeed(event, kept) {
  // The limit on replies is an event of its own, and only now is the post's id final.
  const { type, user_id, id, repliers } = event;
  if (type === "post" && repliers) send({ type: "limit_replies", user_id, post_id: `${user_id}-${id}`, repliers });
  forget(event.id);
  tell("kept", { event, kept });
}

/** Rejected texts stay, so that the author can edit them. Other rejected events are deleted. */
function refuse(event, problem) {
  if (event.text) change(event.id, { refused: problem.message });
  else forget(event.id);
  tell("refused", { event, problem });
}

/** Whether an old event has created its post, and only the answer was lost. */
async function isThere({ user_id: user, id }) {
  try {
    await ask(query(`posts/${encodeURIComponent(`${user}-${id}`)}`, { as: String(user) }));
    return true;
  } catch (problem) {
    if (problem.status !== 404) throw problem;
    if (!(problem.behind <= 1000)) throw new Problem(503, { message: "The timeline is not up to date yet." });
    return false;
  }
}

function change(id, fields) {
  const key = keyOf(id);
  if (key) write(key, { ...read(key), ...fields });
}

function tell(name, detail) {
  outbox.dispatchEvent(new CustomEvent(name, { detail }));
}

addEventListener("online", drain);
addEventListener("storage", ({ key }) => key?.startsWith(PREFIX) && outbox.dispatchEvent(new Event("change")));
