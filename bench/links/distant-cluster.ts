/**
 * A cluster whose members advertise the addresses of proxies that delay traffic. Each member listens on the same ports
 * of another loopback address, so a client that discovers a member cannot bypass the delay.
 */
import { Link } from '../../test/chaos/link.js';
import { Cluster, type MemberPlan, type StoreKind } from '../cluster/cluster.js';

export interface Layout {
  readonly voters: number;
  /** Only for Quorate. */
  readonly learners?: number;
}

export type Role = 'leader' | 'follower' | 'learner';

const listenHost = '127.0.0.2';
/** The default limit of a TCP send buffer on Linux, and so the most that a connection carries per round trip. */
const bytesPerRoundTrip = 4 * 2 ** 20;

export class DistantCluster {
  private constructor(
    private readonly cluster: Cluster,
    private readonly layout: Layout,
    private readonly links: Readonly<Record<'client' | 'peer', readonly Link[]>>,
  ) {}

  /** Starts the cluster without any delay. */
  static async start(kind: StoreKind, parent: string, layout: Layout): Promise<DistantCluster> {
    const { voters, learners = 0 } = layout;
    const links = { client: [] as Link[], peer: [] as Link[] };
    const proxied: StoreKind = {
      ...kind,
      async prepare(directory, members) {
        for (const { client, peer } of members) {
          links.client.push(await proxyAt(client));
          links.peer.push(await proxyAt(peer));
        }
        await kind.prepare(directory, members.slice(0, voters));
      },
      command: (directory, members, member) => [
        ...kind.command(directory, members.slice(0, voters), member),
        ...listenFlags(kind, member),
        ...(members.indexOf(member) < voters ? [] : learnerFlags(member)),
      ],
    };
    return new DistantCluster(await Cluster.start(proxied, parent, voters + learners), layout, links);
  }

  get directory(): string {
    return this.cluster.directory;
  }

  /** Returns each member's role and client address, with the leader first. */
  async members(): Promise<{ readonly role: Role; readonly address: string }[]> {
    const { cluster, layout } = this;
    const leader = await cluster.leader();
    const roleOf = (member: MemberPlan): Role =>
      member === leader ? 'leader' : cluster.members.indexOf(member) < layout.voters ? 'follower' : 'learner';
    return [leader, ...cluster.others(leader)].map((member) => ({ role: roleOf(member), address: member.client }));
  }

  /** Sets the round-trip time between clients and members, or between members. */
  delay(ports: 'client' | 'peer', roundTripMs: number): void {
    for (const link of this.links[ports]) link.slow(roundTripMs / 2, 0);
  }

  async stop(): Promise<void> {
    await this.cluster.stop();
    for (const link of [...this.links.client, ...this.links.peer]) link.close();
  }
}

function portOf(address: string): number {
  return Number(address.split(':').at(-1));
}

async function proxyAt(address: string): Promise<Link> {
  const link = new Link(portOf(address), portOf(address), listenHost);
  // A proxy holds each byte for half a round trip.
  link.heldLimit = bytesPerRoundTrip / 2;
  await link.open();
  return link;
}

function listenFlags({ name }: StoreKind, { client, peer }: MemberPlan): string[] {
  if (name === 'quorate') return ['--listen', listenHost];
  // These replace the earlier flags of the same name.
  const url = (address: string) => `http://${listenHost}:${portOf(address)}`;
  return ['--listen-client-urls', url(client), '--listen-peer-urls', url(peer)];
}

function learnerFlags({ client, peer }: MemberPlan): string[] {
  return ['--client', client, '--peer', peer, '--stay-learner'];
}
