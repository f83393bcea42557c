/** What lies between the program and the members: their own addresses, a name, a load balancer, a proxy or a tunnel. */

import { present } from '../../../src/base/assert.js';
import type { Method, ServerCall } from '../../../src/net/grpc/call.js';
import { Connection } from '../../../src/net/grpc/connection.js';
import { type CallStatus, UNAVAILABLE } from '../../../src/net/grpc/status.js';
import type { Cluster } from './cluster.js';
import { Listener } from './listener.js';
import type { Member } from './member.js';
import { type Network, port, type Server } from './network.js';
import { hasFront, type Way } from './scenario.js';

const frontHost = '127.0.2.1';
/** Unlike the addresses, it does not look local, so the client probes before it sends credentials. */
const name = 'quorate.test';
const badGateway: CallStatus = { code: UNAVAILABLE, details: 'no upstream' };
/** A TCP relay without an upstream accepts a connection, and then closes it. */
const deadEnd: Server = { isStopped: false, accept: (socket) => socket.destroy() };

export class Ways {
  /** The members whose address now leads to the other cluster. */
  readonly displaced = new Set<Member>();
  private readonly way: Way;
  private readonly first: Member;
  /** The members that passed the front's last health check. */
  private ready: readonly Member[];
  private turn = 0;

  constructor(
    private readonly network: Network,
    private readonly cluster: Cluster,
    other: Cluster,
  ) {
    const { members, scenario, clock } = cluster;
    const { way } = scenario;
    this.way = way;
    this.first = present(members[0], 'a cluster has a member');
    this.ready = members;
    network.names.set(
      name,
      members.map(({ host }) => host),
    );
    for (const [index, member] of members.entries())
      network.routes.set(member.host, () => {
        if (way.advertised === 'foreign' || this.displaced.has(member)) return other.members[index] ?? 'refused';
        if (way.advertised !== 'reachable') return way.advertised;
        return member.state === 'down' ? 'refused' : member;
      });
    if (way.kind === 'tunnel')
      network.routes.set(frontHost, () => (this.first.state === 'down' ? deadEnd : this.first));
    if (way.kind === 'balancer') network.routes.set(frontHost, () => this.pick() ?? deadEnd);
    if (way.kind === 'proxy') {
      const proxy = proxyOf(this.first, () => this.pick());
      network.routes.set(frontHost, () => proxy);
    }
    if (way.checkMs)
      clock.every(way.checkMs, () => {
        this.ready = members.filter(({ isHealthy }) => isHealthy);
      });
  }

  get endpoints(): string[] {
    if (hasFront(this.way)) return [`${frontHost}:${port}`];
    if (this.way.kind === 'name') return [`${name}:${port}`];
    return this.configured.map(({ address }) => address);
  }

  /** The members whose own address the program was given. */
  get configured(): readonly Member[] {
    if (hasFront(this.way)) return [];
    return this.way.kind === 'oneAddress' ? [this.first] : this.cluster.members;
  }

  /** @param hasLearned true if the client has had the time to learn the members' addresses */
  reachesHealthyMember(hasLearned: boolean): boolean {
    const { way, network } = this;
    const isKnown = (member: Member) =>
      hasLearned || (this.configured.includes(member) && !(way.kind === 'name' && network.isResolverDown));
    const isDirect = (member: Member) =>
      way.advertised === 'reachable' && isKnown(member) && !network.drops(member.host);
    const behindFront = way.kind === 'tunnel' ? [this.first] : hasFront(way) ? this.ready : [];
    const isRelayed = (member: Member) => behindFront.includes(member) && !network.drops(frontHost);
    return this.cluster.members.some((member) => member.isHealthy && (isDirect(member) || isRelayed(member)));
  }

  /** Round robin. A member that refuses the connection is skipped at once. */
  private pick(): Member | undefined {
    const candidates = this.ready.filter(({ state }) => state !== 'down');
    return candidates[this.turn++ % candidates.length];
  }
}

/** A proxy responds to the member's pings itself, so the member cannot measure the client's link. */
class ProxiedConnection extends Connection {
  protected override sendPacingPing(): void {
    process.nextTick(() => this.onPacingPing());
  }
}

/** An HTTP/2 proxy like nginx, which chooses a member for each call. */
function proxyOf(model: Member, pick: () => Member | undefined): Server {
  const paths = [...model.methods];
  const listener = new Listener(
    new Map(paths.map(([path, { kind }]) => [path, relayOf(path, kind, pick)])),
    ProxiedConnection,
  );
  return {
    isStopped: false,
    accept: (socket) => {
      listener.enqueue(socket);
      listener.poll();
    },
  };
}

function relayOf(path: string, kind: Method['kind'], pick: () => Member | undefined): Method {
  /** Returns a function that runs a step of the call on its member. */
  const upstreamOf = (call: ServerCall, fail: (status: CallStatus) => void) => {
    const member = pick();
    let isOver = !member;
    const onExit = (): void => {
      isOver = true;
      member?.exitListeners.delete(onExit);
      fail(badGateway);
    };
    if (!member) fail(badGateway);
    member?.exitListeners.add(onExit);
    call.onClose({ onClose: () => member?.exitListeners.delete(onExit) });
    return (step: (method: Method | undefined) => void) =>
      member?.when(
        () => true,
        () => isOver || step(member.methods.get(path)),
      );
  };
  if (kind === 'unary')
    return {
      kind,
      onCall: (request, call) =>
        upstreamOf(call, (status) => call.respond(status))((to) => to?.kind === kind && to.onCall(request, call)),
    };
  if (kind === 'serverStream')
    return {
      kind,
      onCall: (request, call) =>
        upstreamOf(call, (status) => call.end(status))((to) => to?.kind === kind && to.onCall(request, call)),
    };
  return {
    kind,
    onCall: (call) => {
      const upstream = upstreamOf(call, (status) => call.end(status));
      let handler: ReturnType<Extract<Method, { kind: 'bidi' }>['onCall']> | undefined;
      upstream((to) => {
        if (to?.kind === kind) handler = to.onCall(call);
      });
      return {
        onMessage: (message) => upstream(() => handler?.onMessage(message)),
        onEnd: () => upstream(() => handler?.onEnd()),
      };
    },
  };
}
