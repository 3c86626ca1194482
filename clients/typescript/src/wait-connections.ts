import type { Connection } from './connection';

/** Half of the broker's default limit, which also counts the calls that are being cancelled. */
const maxCallsPerConnection = 500;

/** Gives the long polls for jobs their own connections. A connection carries a limited number of calls, and queues the others. */
export class WaitConnections {
  readonly #main: Connection;
  readonly #lanes: { connection: Connection; calls: number }[] = [];
  #isClosed = false;

  constructor(main: Connection) {
    this.#main = main;
  }

  async use<T>(call: (connection: Connection) => Promise<T>): Promise<T> {
    if (this.#isClosed) throw new Error('the client is closed');
    let lane = this.#lanes.find((one) => one.calls < maxCallsPerConnection);
    if (!lane) this.#lanes.push((lane = { connection: this.#main.sibling(), calls: 0 }));
    lane.calls++;
    try {
      return await call(lane.connection);
    } finally {
      lane.calls--;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#lanes.forEach((lane) => lane.connection.close());
  }
}
