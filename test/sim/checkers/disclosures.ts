/**
 * By the rights that a member has applied: it answers no read and sends no event to who may not read it, keeps no stream whose rights are gone, and turns away nobody
 * who may. Before it turns a call away it tries to catch up.
 */
import { limits } from '../../../src/base/limits.js';
import { nobody, stranger } from '../users/policy.js';
import type { Port } from '../users/port.js';
import { needsOf, type Visit } from '../users/visit.js';
import type { World } from '../world.js';

/** A stream may outlive its token by a second: so many looks. */
const lookMs = 250;
const looks = 4;
/** No leader's wall clock is so far ahead. */
const skewMs = 3_600_000;

interface Streams {
  /** Those that were sent something. */
  readonly open: Set<Visit>;
  /** The member's wall clock at the last looks. */
  walls: number[];
}

export class Disclosures {
  /** Answers and messages while users were on. */
  shown = 0;
  turnedAway = 0;
  endedStreams = 0;
  private readonly streams = new Map<Port, Streams>();

  constructor(
    private readonly world: World,
    private readonly electionMs: number,
  ) {}

  /** @param contents what it takes to read all that is in the answer */
  onRead(visit: Visit, contents: readonly string[]): void {
    this.onShown(visit, contents, visit.port.member.wallMs);
  }

  onMessage(visit: Visit, contents: readonly string[]): void {
    const { open, walls } = this.streamsOf(visit.port);
    open.add(visit);
    this.onShown(visit, contents, Math.min(visit.port.member.wallMs, ...walls));
  }

  onRefused(visit: Visit, isStream: boolean): void {
    const { port, policy } = visit;
    if (this.streamsOf(port).open.has(visit)) this.endedStreams++;
    else this.turnedAway++;
    // A stream that was let in ends as its member passes through the rights of the past.
    if (!isStream) this.checkCaughtUp(visit);
    if (visit.refusedInLog) return;
    const needs = needsOf(visit.demand, port.replica.machine);
    if (visit.identities.every((who) => policy.allows(who, needs, port.member.wallMs)))
      this.world.violated('refusals', `${visit.words} is refused at entry ${visit.index} and has ${needs.join(', ')}`);
  }

  /** What was acknowledged before the call counts, also at a member that had not applied it. */
  private checkCaughtUp(visit: Visit): void {
    const { port, credential, demand, floor, index, words } = visit;
    // A member that recovers from a loss waits for an election timeout at most.
    if (port.member.clock.now() - visit.begunAt >= Math.min(limits.permissionsCatchUpMs, this.electionMs)) return;
    if (index < floor) this.world.violated('refusals', `${words} is refused without waiting for entry ${floor}`);
    const { policy } = visit;
    const who = policy.identify(credential);
    // These may be refused for what was there a moment ago, or for what they ask.
    if (visit.sawChange || demand.lease || demand.needs.some((need) => need.startsWith('own '))) return;
    const wasUnknown = visit.identities.every((each) => [who, nobody, stranger].includes(each));
    if (wasUnknown && policy.allows(who, demand.needs, port.member.wallMs + skewMs))
      this.world.violated('refusals', `${words} is not known, and has been since entry ${floor} at least`);
  }

  onOver(visit: Visit): void {
    this.streamsOf(visit.port).open.delete(visit);
  }

  private onShown(visit: Visit, contents: readonly string[], wallMs: number): void {
    if (visit.policy.enabled) this.shown++;
    const lacking = lacks(visit, [...visit.demand.needs, ...new Set(contents)], wallMs);
    if (lacking)
      this.world.violated('disclosures', `${visit.words} is answered at entry ${visit.index} without ${lacking}`);
  }

  private streamsOf(port: Port): Streams {
    const known = this.streams.get(port);
    if (known) return known;
    const streams: Streams = { open: new Set(), walls: [0] };
    this.streams.set(port, streams);
    this.look(port, streams);
    return streams;
  }

  private look(port: Port, streams: Streams): void {
    if (!port.isOpen) return;
    const { member, scope } = port;
    streams.walls = [member.wallMs, ...streams.walls].slice(0, looks);
    for (const visit of streams.open) {
      const lacking = lacks(visit, visit.demand.needs, Math.min(...streams.walls));
      if (lacking) this.world.violated('streams', `${visit.words} goes on at entry ${visit.index} without ${lacking}`);
    }
    this.world.after(member.clock.worldTime(lookMs), scope, () => this.look(port, streams));
  }
}

function lacks({ identities, policy }: Visit, needs: readonly string[], wallMs: number): string | undefined {
  return needs.find((need) => !identities.some((who) => policy.allows(who, [need], wallMs)));
}
