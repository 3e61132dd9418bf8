// A model of a service with two replicas, for the playground of lab 8. Times are in milliseconds.
// Each replica executes one attempt at a time, in the order of arrival.
class OverloadModel {
  static TIMEOUT = 500;
  static HEDGE_DELAY = 60;
  static MEAN_SERVICE = 10;
  static MAX_QUEUE = 1000;

  now = 0;
  budget = 5;
  stalledUntil = 0;
  servers = [0, 1].map(() => ({ queue: [], running: null, remaining: 0 }));
  timers = new Map();
  // The measurements of each second. The last one is incomplete.
  seconds = [];
  // Separate streams keep the arrivals the same whatever the switches are.
  arrivals = OverloadModel.stream(1);
  choices = OverloadModel.stream(2);

  // `options` has the load as a fraction of the capacity, and a boolean for each switch. It may change at any time.
  constructor(options) {
    this.options = options;
    this.nextArrival = 0;
  }

  static stream(seed) {
    let state = seed * 123456789;
    return () => {
      state = (state * 48271) % 2147483647;
      return state / 2147483647;
    };
  }

  get second() {
    const index = Math.floor(this.now / 1000);
    this.seconds[index] ??= {
      requests: 0,
      executions: 0,
      failures: 0,
      latencies: [],
      stalled: false,
    };
    return this.seconds[index];
  }

  get queued() {
    return this.servers.reduce((sum, server) => sum + server.queue.length, 0);
  }

  advance(duration) {
    for (const end = this.now + duration; this.now < end; this.now++) {
      this.second.stalled ||= this.now < this.stalledUntil;
      const rate = (this.options.load * this.servers.length) / OverloadModel.MEAN_SERVICE;
      for (; this.nextArrival <= this.now; this.nextArrival -= Math.log(this.arrivals()) / rate)
        this.arrive();
      for (const action of this.timers.get(this.now) ?? []) action();
      this.timers.delete(this.now);
      if (this.now >= this.stalledUntil) for (const server of this.servers) this.work(server);
    }
  }

  stall(duration) {
    this.stalledUntil = this.now + duration;
  }

  after(delay, action) {
    const time = this.now + delay;
    this.timers.set(time, [...(this.timers.get(time) ?? []), action]);
  }

  // -- the client --

  arrive() {
    this.second.requests++;
    this.budget = Math.min(5, this.budget + 0.1);
    this.turn = 1 - (this.turn ?? 0);
    this.attempt({ start: this.now, primary: this.turn }, true);
  }

  attempt(request, isFirst) {
    const attempt = {
      request,
      deadline: this.now + OverloadModel.TIMEOUT,
      ended: false,
      copies: [],
    };
    const [primary, backup] = request.primary ? [...this.servers].reverse() : this.servers;
    this.send(attempt, primary);
    if (this.options.tied) this.send(attempt, backup);
    attempt.tied = this.options.tied;
    if (!attempt.copies.length) return void this.second.failures++; // a refused request is not retried
    if (this.options.hedging && !attempt.tied) {
      this.after(
        OverloadModel.HEDGE_DELAY,
        () => attempt.ended || (this.spend() && this.send(attempt, backup)),
      );
    }
    this.after(OverloadModel.TIMEOUT, () => {
      if (attempt.ended) return;
      attempt.ended = true;
      if (isFirst && this.options.retries && this.spend()) this.attempt(request, false);
      else this.second.failures++;
    });
  }

  spend() {
    if (!this.options.budget) return true;
    if (this.budget < 1) return false;
    this.budget--;
    return true;
  }

  // -- the servers --

  send(attempt, server) {
    const wait = (server.queue.length + 1) * OverloadModel.MEAN_SERVICE;
    if (this.options.shedding && this.now + 2 * wait > attempt.deadline) return;
    attempt.copies.push(server);
    if (server.queue.length < OverloadModel.MAX_QUEUE) server.queue.push(attempt);
  }

  cancelCopies(attempt) {
    for (const { queue } of attempt.copies) {
      if (queue.includes(attempt)) queue.splice(queue.indexOf(attempt), 1);
    }
  }

  work(server) {
    while (!server.running && server.queue.length) {
      const attempt = server.queue.shift();
      if (this.options.deadlines && this.now >= attempt.deadline) continue;
      if (attempt.tied) this.cancelCopies(attempt);
      server.running = attempt;
      server.remaining = this.choices() < 0.02 ? 108 : 4 + Math.floor(9 * this.choices());
      this.second.executions++;
    }
    if (!server.running || --server.remaining > 0) return;
    const attempt = server.running;
    server.running = null;
    if (attempt.ended) return;
    attempt.ended = true;
    this.cancelCopies(attempt);
    this.second.latencies.push(this.now + 1 - attempt.request.start);
  }
}
