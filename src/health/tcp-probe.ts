import { connect } from 'node:net';
import { sharedLookup } from '../base/host-lookup.js';
import type { Check } from './check.js';
import { type Probe, type ProbeResult, passed, resultOf, unguarded } from './probe.js';

/** Passes when a connection can be opened. */
export class TcpProbe implements Probe {
  constructor(private readonly check: Check) {}

  run(done: (result: ProbeResult) => void, guard = unguarded): () => void {
    const { host, port } = this.check;
    let over = false;
    const finish = (result: ProbeResult) => {
      if (over) return;
      over = true;
      socket.destroy();
      done(result);
    };
    const socket = connect({ host, port, lookup: sharedLookup });
    socket.on(
      'connect',
      guard(() => finish(passed)),
    );
    socket.on(
      'error',
      guard((error: Error) => finish(resultOf(error))),
    );
    return () => {
      over = true;
      socket.destroy();
    };
  }

  close(): void {}
}
