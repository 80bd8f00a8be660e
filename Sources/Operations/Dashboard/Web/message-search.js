// One search in a topic. Each request scans for a short time and says where the next one continues.

import { get, path } from "./api.js";
import { count, cut, plural } from "./format.js";

const stepMilliseconds = 1000; // how often a search reports its progress
const placesMax = 500; // partitions that fit into one request

/**
 * @typedef {{partition: number, before?: number, offset?: number}} Place
 * @typedef {{partition: number, message: string}} PartitionError
 * @typedef {{count: number, reason: string}} Undecodable
 * @typedef {{messages: object[], scanned?: number, remaining?: number, older?: Place[], newer?: Place[],
 *   errors?: PartitionError[], undecodable?: Undecodable}} Answer
 */

export class Search {
  found = 0;
  scanned = 0;
  remaining = 0;
  /** @type {Place[] | undefined} Where it continues. Undefined before the first answer. */
  places;
  /** @type {PartitionError[]} */
  errors = [];
  /** @type {Undecodable | undefined} */
  undecodable;

  /**
   * @param {string} topic
   * @param {URLSearchParams} words the query of the first request
   */
  constructor(topic, words) {
    this.topic = topic;
    this.words = words;
    this.limit = Number(words.get("limit"));
    this.isBackwards = words.get("from") === "newest";
    this.hasFilter = ["key", "value", "header", "field"].some((name) => words.has(name));
  }

  get hasMore() {
    return this.places === undefined || this.places.length > 0;
  }

  /**
   * Returns up to `limit` further messages.
   * @param {number} limit
   * @param {AbortSignal} signal
   */
  async step(limit, signal) {
    /** @type {Answer} */
    const answer = await get(`${path("topics", this.topic, "messages")}?${this.query(limit)}`, signal);
    signal.throwIfAborted();
    const errors = answer.errors ?? [];
    const next = (answer.older ?? answer.newer ?? []).filter((place) => !errors.some((error) => error.partition === place.partition));
    const waiting = this.places?.slice(placesMax) ?? [];
    const scanned = answer.scanned ?? 0;
    this.places = [...waiting, ...next];
    this.remaining = Math.max(answer.remaining ?? 0, waiting.length > 0 ? this.remaining - scanned : 0);
    this.scanned += scanned;
    this.found += answer.messages.length;
    this.errors.push(...errors);
    if (answer.undecodable) {
      this.undecodable = { count: (this.undecodable?.count ?? 0) + answer.undecodable.count, reason: answer.undecodable.reason };
    }
    return answer.messages;
  }

  /** @param {number} limit */
  query(limit) {
    const words = new URLSearchParams(this.words);
    words.set("limit", String(limit));
    if (this.hasFilter) words.set("timeout", String(stepMilliseconds));
    if (this.places === undefined) return words;
    for (const name of ["partition", "offset", "time"]) words.delete(name);
    if (!this.isBackwards) words.set("from", "offset");
    const places = this.places.slice(0, placesMax).map((place) => `${place.partition}:${place.before ?? place.offset}`);
    words.set(this.isBackwards ? "before" : "offsets", places.join(","));
    return words;
  }

  get direction() {
    return this.isBackwards ? "older" : "newer";
  }

  get progress() {
    if (this.places === undefined) return this.hasFilter ? "Searching…" : "Loading…";
    return `Searching: ${count(this.scanned)} of about ${count(this.scanned + this.remaining)} checked, ${count(this.found)} found…`;
  }

  /** What it has found, and what it may have missed. */
  get summary() {
    const parts = [this.found === 0 ? "No message" : plural(this.found, "message"), `${count(this.scanned)} checked`];
    if (this.hasFilter && this.hasMore) parts.push(`${this.direction} messages were not checked`);
    if (this.errors.length > 0) {
      parts.push(`${plural(this.errors.length, "partition")} could not be checked (${cut(this.errors[0].message, 200)})`);
    }
    if (this.undecodable) {
      parts.push(`the filter may have missed ${count(this.undecodable.count)} that cannot be decoded (${cut(this.undecodable.reason, 300)})`);
    }
    return `${parts.join("; ")}.`;
  }
}
