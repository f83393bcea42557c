/** The faults. Before each one, all readers are attached to n3. */
import { type FaultCluster, type Name, ports } from './cluster.js';

export interface FaultEvent {
  /** The members that `doctor` must name. The others are healthy and connected. */
  readonly faulty: readonly Name[];
  /** True if n3 sends nothing to its clients, so that only their own timeouts can end a request. */
  readonly isSilent?: boolean;
  /** True if n3 returns at another address. */
  readonly moves?: boolean;
  /** The size of the writes that no reader follows. */
  readonly unrelatedBytes?: number;
  /** How much later than usual n3 counts as cut off. */
  readonly graceMs?: number;
  start(cluster: FaultCluster): unknown;
  /** The drill then starts the members that are not running. */
  end(cluster: FaultCluster): unknown;
}

export const hasQuorum = ({ faulty }: FaultEvent) => faulty.length < 2;

export const events: Readonly<Record<string, FaultEvent>> = {
  'cannot dial': {
    faulty: ['n3'],
    start: (cluster) => cluster.filter('n3', 'output', `tcp dport ${ports.peer} drop`),
    end: (cluster) => cluster.unfilter('n3'),
  },
  'cannot be dialed': {
    faulty: ['n3'],
    start: (cluster) => cluster.filter('n3', 'input', `tcp dport ${ports.peer} drop`),
    end: (cluster) => cluster.unfilter('n3'),
  },
  /** The writes need about 3 Mbit/s. */
  'thin link': {
    faulty: ['n3'],
    unrelatedBytes: 32_000,
    // It makes progress, so its limit is 10 s instead of 5.
    graceMs: 5_000,
    start: (cluster) => cluster.throttle('n3', 1),
    end: (cluster) => cluster.throttle('n3'),
  },
  frozen: {
    faulty: ['n3'],
    isSilent: true,
    start: (cluster) => cluster.freeze('n3'),
    end: (cluster) => cluster.reset('n3'),
  },
  /** As when a pod's node is lost. The old address keeps dropping packets after the member has returned. */
  moved: {
    faulty: ['n3'],
    isSilent: true,
    moves: true,
    async start(cluster) {
      cluster.isolate('n3');
      await cluster.kill('n3');
    },
    end: (cluster) => cluster.move('n3'),
  },
  'no quorum': {
    faulty: ['n1', 'n2'],
    start(cluster) {
      for (const name of this.faulty) cluster.isolate(name);
    },
    end(cluster) {
      for (const name of this.faulty) cluster.unfilter(name);
    },
  },
};
