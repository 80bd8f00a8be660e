// The stream of server-sent events. It reconnects by itself, and knows how old the newest model is. "Now" is the
// monitor's time in that model, plus the time since it arrived.

const staleAfter = 3000;
// If an open stream is silent for this long (because of a proxy, or because the machine slept), a new one replaces it.
const silentAfter = 10_000;
const pollEvery = 2000;

export class Stream {
  #handlers;
  #source;
  #arrivedAt; // performance.now() when the newest model arrived
  #modelAt;
  #sequence;
  #startedAt = performance.now();
  #retryAt = 0;
  #pollAt = 0;

  /** `handlers` has functions for data (model, second, partitions, alerts), and opened, refused, tick(connection, age). */
  constructor(handlers) {
    this.#handlers = handlers;
  }

  start() {
    this.#connect();
    setInterval(() => this.#tick(), 500);
    document.addEventListener("visibilitychange", () => this.#connect());
  }

  /** The current time of the monitor's clock. Before the first model, the time of this machine. */
  now() {
    return this.#modelAt === undefined ? Date.now() : this.#modelAt + (performance.now() - this.#arrivedAt);
  }

  /** The age of the newest model in milliseconds. Undefined before the first one. */
  get age() {
    return this.#arrivedAt === undefined ? undefined : performance.now() - this.#arrivedAt;
  }

  /** `connecting` or `absent` before the first model, then `live` or `stale`. */
  get connection() {
    if (this.age === undefined) return performance.now() - this.#startedAt > staleAfter ? "absent" : "connecting";
    return this.age > staleAfter ? "stale" : "live";
  }

  #connect() {
    this.#source?.close();
    this.#source = undefined;
    // A browser opens only six connections to a server for all its tabs, so hidden ones must not keep theirs.
    if (document.hidden) return;
    const source = new EventSource("api/v1/events");
    this.#source = source;
    source.addEventListener("open", () => this.#handlers.opened());
    for (const name of ["model", "second", "partitions", "alerts"]) {
      source.addEventListener(name, (event) => this.#take(name, event.data));
    }
  }

  /** A hidden tab asks for the model now and then, so that its title still has the verdict. */
  async #poll() {
    if (performance.now() < this.#pollAt) return;
    this.#pollAt = performance.now() + pollEvery;
    try {
      const answer = await fetch("api/v1/model", { signal: AbortSignal.timeout(staleAfter) });
      if (answer.ok) this.#take("model", await answer.text());
    } catch {
      // The title shows that the data is stale.
    }
    this.#handlers.tick(this.connection, this.age);
  }

  #take(name, data) {
    let value;
    try {
      value = JSON.parse(data);
    } catch {
      return; // The next one comes in a second. Until then the page shows the growing age.
    }
    if (name === "model") {
      // A repeated model is not new data, so its age keeps growing.
      if (value.sequence === this.#sequence && value.at === this.#modelAt) return;
      this.#sequence = value.sequence;
      this.#modelAt = value.at;
      this.#arrivedAt = performance.now();
    }
    this.#handlers[name](value);
  }

  #tick() {
    if (document.hidden) return this.#poll();
    // After an error response, the browser closes the source forever. So create a new one.
    const now = performance.now();
    const closed = this.#source?.readyState === EventSource.CLOSED;
    const silent = now - (this.#arrivedAt ?? this.#startedAt) > silentAfter;
    if ((closed || silent) && now > this.#retryAt) {
      this.#retryAt = now + (closed ? 1000 : silentAfter);
      if (closed) this.#handlers.refused();
      this.#connect();
    }
    this.#handlers.tick(this.connection, this.age);
  }
}
