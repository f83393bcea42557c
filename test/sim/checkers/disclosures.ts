/**
 * Checks reads against the permissions that the member has applied. It must not return data or events to a caller
 * without read permission, keep a stream open after its permission is revoked, or deny a permitted request. Before
 * denying a request, it must try to catch up.
 */
import { limits } from '../../../src/base/limits.js';
import { nobody, stranger } from '../users/policy.js';
import type { Port } from '../users/port.js';
import { needsOf, type TrackedCall } from '../users/tracked-call.js';
import type { World } from '../world.js';

/** A stream may outlive its token by one second: `polls` intervals of `pollMs`. */
const pollMs = 250;
const polls = 4;
/** An upper bound on how far any leader's wall clock runs ahead. */
const skewMs = 3_600_000;

interface Streams {
  /** Streams that have received at least one message. */
  readonly open: Set<TrackedCall>;
  /** The member's wall clock at the most recent polls. */
  walls: number[];
}

export class Disclosures {
  /** Responses and stream messages sent while authentication was enabled. */
  shown = 0;
  denied = 0;
  endedStreams = 0;
  private readonly streams = new Map<Port, Streams>();

  constructor(
    private readonly world: World,
    private readonly electionMs: number,
  ) {}

  /** @param contents the permissions required to read everything in the response */
  onRead(visit: TrackedCall, contents: readonly string[]): void {
    this.onShown(visit, contents, visit.port.member.wallMs);
  }

  onMessage(visit: TrackedCall, contents: readonly string[]): void {
    const { open, walls } = this.streamsOf(visit.port);
    open.add(visit);
    this.onShown(visit, contents, Math.min(visit.port.member.wallMs, ...walls));
  }

  onRefused(visit: TrackedCall, isStream: boolean): void {
    const { port, policy } = visit;
    if (this.streamsOf(port).open.has(visit)) this.endedStreams++;
    else this.denied++;
    // An accepted stream may end while its member replays older permissions, so only unary calls are checked.
    if (!isStream) this.checkCaughtUp(visit);
    if (visit.refusedInLog) return;
    const needs = needsOf(visit.demand, port.replica.machine);
    if (visit.identities.every((who) => policy.allows(who, needs, port.member.wallMs)))
      this.world.violated(
        'refusals',
        `${visit.words} was denied at entry ${visit.index} although it has ${needs.join(', ')}`,
      );
  }

  /**
   * Permission changes acknowledged before the request must take effect, even on a member that had not applied them.
   */
  private checkCaughtUp(visit: TrackedCall): void {
    const { port, credential, demand, floor, index, words } = visit;
    // A member that is recovering from data loss waits for at most an election timeout.
    if (port.member.clock.now() - visit.begunAt >= Math.min(limits.permissionsCatchUpMs, this.electionMs)) return;
    if (index < floor) this.world.violated('refusals', `${words} was denied without waiting for entry ${floor}`);
    const { policy } = visit;
    const who = policy.identify(credential);
    // These requests may rightly be denied because of recent state, or because of the resource that they name.
    if (visit.sawChange || demand.lease || demand.needs.some((need) => need.startsWith('own '))) return;
    const wasUnknown = visit.identities.every((each) => [who, nobody, stranger].includes(each));
    if (wasUnknown && policy.allows(who, demand.needs, port.member.wallMs + skewMs))
      this.world.violated(
        'refusals',
        `${words} was treated as unknown, but its credential has been valid since entry ${floor} or earlier`,
      );
  }

  onOver(visit: TrackedCall): void {
    this.streamsOf(visit.port).open.delete(visit);
  }

  private onShown(visit: TrackedCall, contents: readonly string[], wallMs: number): void {
    if (visit.policy.enabled) this.shown++;
    const missing = missingPermission(visit, [...visit.demand.needs, ...new Set(contents)], wallMs);
    if (missing)
      this.world.violated(
        'disclosures',
        `${visit.words} got a response at entry ${visit.index} without the permission ${missing}`,
      );
  }

  private streamsOf(port: Port): Streams {
    const known = this.streams.get(port);
    if (known) return known;
    const streams: Streams = { open: new Set(), walls: [0] };
    this.streams.set(port, streams);
    this.poll(port, streams);
    return streams;
  }

  private poll(port: Port, streams: Streams): void {
    if (!port.isOpen) return;
    const { member, scope } = port;
    streams.walls = [member.wallMs, ...streams.walls].slice(0, polls);
    for (const visit of streams.open) {
      const missing = missingPermission(visit, visit.demand.needs, Math.min(...streams.walls));
      if (missing)
        this.world.violated(
          'streams',
          `${visit.words} is still open at entry ${visit.index} without the permission ${missing}`,
        );
    }
    this.world.after(member.clock.worldTime(pollMs), scope, () => this.poll(port, streams));
  }
}

function missingPermission(
  { identities, policy }: TrackedCall,
  needs: readonly string[],
  wallMs: number,
): string | undefined {
  return needs.find((need) => !identities.some((who) => policy.allows(who, [need], wallMs)));
}
