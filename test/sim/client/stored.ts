/** Scenarios that are kept as data, because a seed changes its meaning with the generator. */
import type { LinkShape, MemberFault, Scenario } from './scenario.js';

export interface Stored {
  readonly title: string;
  readonly scenario: Scenario;
}

const lan: LinkShape = { rttMs: 2, bytesPerSecond: 1e8, burstBytes: 0, queueMs: 20 };
const thin: LinkShape = { rttMs: 20, bytesPerSecond: 150_000, burstBytes: 0, queueMs: 50 };

function scenario(parts: Partial<Scenario> & Pick<Scenario, 'work'>): Scenario {
  const way = { kind: 'addresses', advertised: 'reachable' } as const;
  const cluster = { members: 3, electionMs: 1_000, commitMs: 4, credentials: 'none' } as const;
  return { seed: 1, ...cluster, way, link: lan, faults: [], durationMs: 30_000, ...parts };
}

const writes = { kind: 'write', at: 0, everyMs: 1_000, bytes: 100 } as const;
const reads = { ...writes, kind: 'read' } as const;
const largeView = { kind: 'documents', at: 3_000, everyMs: 10_000, bytes: 20_000, count: 100 } as const;

const view = { kind: 'documents', at: 0, everyMs: 500, bytes: 100, count: 3 } as const;
const bulk = { ...writes, kind: 'bulk', count: 5 } as const;
const polls = { kind: 'serializableRead', at: 0, everyMs: 50, bytes: 200_000, forMs: 11_000 } as const;
const longLease = { kind: 'registration', at: 0, ttlMs: 30_000 } as const;
const proxy = { kind: 'proxy', advertised: 'refused', checkMs: 2_000 } as const;
const oneAddress = { kind: 'oneAddress', advertised: 'reachable' } as const;

function fault(kind: MemberFault['kind'], at: number, member: MemberFault['member'] = 'current', forMs = 60_000) {
  return { kind, at, member, forMs };
}

export const stored: readonly Stored[] = [
  {
    title: 'a program polls a large document beside writes, and its member is cut off',
    scenario: scenario({ work: [writes, polls], faults: [fault('cutOff', 3_000)] }),
  },
  {
    title: 'a program polls a large document beside bulk writes, and its member is cut off',
    scenario: scenario({ work: [bulk, polls], faults: [fault('cutOff', 3_000)] }),
  },
  {
    title: 'a large view loads beside small reads at 1.2 Mbit/s',
    scenario: scenario({ link: thin, work: [reads, largeView] }),
  },
  {
    title: 'a large view loads beside small reads on a thin link that allows bursts',
    scenario: scenario({ link: { ...thin, rttMs: 2, burstBytes: 128 * 1024 }, work: [reads, largeView] }),
  },
  {
    title: 'a large view loads beside small reads on a thin link to a proxy',
    scenario: scenario({ way: proxy, link: thin, work: [reads, largeView] }),
  },
  {
    title: 'a large view loads beside a lease at 256 kbit/s',
    scenario: scenario({
      link: { ...thin, bytesPerSecond: 32_768 },
      work: [
        { ...longLease, ttlMs: 10_000 },
        { ...largeView, count: 30 },
      ],
    }),
  },
  {
    title: "a writer's member is cut off",
    scenario: scenario({ work: [writes], faults: [fault('cutOff', 3_000)] }),
  },
  {
    title: "a view's member is cut off",
    scenario: scenario({ work: [view], faults: [fault('cutOff', 3_000)] }),
  },
  {
    title: 'the quorum is lost, and one member has an older list',
    scenario: scenario({
      way: oneAddress,
      work: [{ ...view, kind: 'instances' }],
      faults: [fault('cutOff', 3_000, 2), fault('cutOff', 10_000, 3)],
    }),
  },
  {
    title: "a view's member freezes behind a proxy",
    scenario: scenario({ way: proxy, work: [view], faults: [fault('freeze', 3_000)] }),
  },
  {
    title: "a lease's member freezes behind a proxy",
    scenario: scenario({ way: proxy, work: [longLease], faults: [fault('freeze', 12_000)], durationMs: 50_000 }),
  },
  {
    title: 'a NAT forgets the connection to a load balancer',
    scenario: scenario({
      way: { ...proxy, kind: 'balancer' },
      work: [writes],
      faults: [{ kind: 'nat', at: 3_000, idleMs: 0, how: 'silent' }],
    }),
  },
  {
    title: 'a member dies behind a load balancer, and the advertised addresses drop packets',
    scenario: scenario({
      way: { kind: 'balancer', advertised: 'dropped', checkMs: 2_000 },
      work: [writes, view],
      faults: [fault('kill', 3_000)],
    }),
  },
  {
    title: "a tunnel's member dies during a write, and the advertised addresses lead to another cluster",
    scenario: scenario({
      credentials: 'token',
      way: { kind: 'tunnel', advertised: 'foreign' },
      work: [writes],
      faults: [fault('kill', 3_000, 'writer', 15_000)],
    }),
  },
  {
    title: 'another cluster takes over a learned address',
    scenario: scenario({
      credentials: 'password',
      way: oneAddress,
      work: [writes],
      faults: [fault('kill', 6_000, 1, 3_000), fault('displace', 12_000), fault('kill', 16_000)],
    }),
  },
  {
    title: 'a member dies during bulk writes',
    scenario: scenario({ work: [bulk], faults: [fault('kill', 3_000, 'writer')] }),
  },
  {
    title: 'a watch fails over to an address that drops packets, just as a call returns from there',
    scenario: scenario({
      seed: 227,
      way: { kind: 'proxy', advertised: 'foreign', checkMs: 2_270 },
      work: [
        { ...writes, at: 24_580, everyMs: 312 },
        { ...view, everyMs: 1_437 },
      ],
      faults: [fault('vanish', 23_609, 1)],
      durationMs: 45_000,
    }),
  },
  {
    title: 'a call leaves a member that a name led to, and goes to the same member at its own address',
    scenario: scenario({
      seed: 427,
      way: { kind: 'name', advertised: 'reachable' },
      work: [reads],
      faults: [{ ...fault('trail', 1_900), lagMs: 8_000 }],
    }),
  },
  {
    title: 'a program logs in and registers through a name, on a long link',
    scenario: scenario({
      credentials: 'password',
      way: { kind: 'name', advertised: 'reachable' },
      link: { ...lan, rttMs: 300 },
      work: [{ ...longLease, retryInBackground: true }],
    }),
  },
  {
    title: 'a program registers while a large view loads on a long, thin link',
    scenario: scenario({
      link: { ...thin, rttMs: 400, bytesPerSecond: 32_768 },
      way: oneAddress,
      work: [
        { ...longLease, at: 100, retryInBackground: true },
        { ...largeView, at: 0, bytes: 3_300, count: 135 },
      ],
    }),
  },
  {
    title: 'small bulk writes wait behind a large view on a thin link to a proxy',
    scenario: scenario({ way: proxy, link: thin, work: [bulk, largeView] }),
  },
  {
    title: 'a large write goes to the frozen member again, at its own address',
    scenario: scenario({
      seed: 2956,
      members: 5,
      way: { kind: 'name', advertised: 'reachable' },
      work: [{ ...writes, bytes: 33_000 }],
      faults: [fault('freeze', 5_000, 'writer')],
    }),
  },
  {
    title: "a name's first address drops packets, and the client closes",
    scenario: scenario({
      seed: 3143,
      way: { kind: 'name', advertised: 'reachable' },
      link: { ...lan, rttMs: 40 },
      work: [{ ...writes, at: 111, everyMs: 4_004 }],
      faults: [fault('vanish', 22_272)],
      durationMs: 60_000,
    }),
  },
  {
    title: 'the client learns further addresses while its first list is arriving',
    scenario: scenario({
      credentials: 'password',
      way: { kind: 'balancer', advertised: 'reachable', checkMs: 653 },
      link: { rttMs: 366, bytesPerSecond: 93_490, burstBytes: 0, queueMs: 11 },
      work: [{ kind: 'instances', at: 0, everyMs: 535, bytes: 4_000, count: 269 }],
    }),
  },
];
