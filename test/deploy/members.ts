/** Clients for a deployed cluster. */
import type { Credentials } from '../../src/client/auth/credentials.js';
import { connectWith } from '../../src/client/client.js';
import type { ConnectOptions, MemberStatus, QuorateClient } from '../../src/client/index.js';
import type { Tuning } from '../../src/client/options.js';
import { until } from '../support/until.js';

export class Members {
  private readonly clients: QuorateClient[] = [];

  /** Applies to the clients that are created afterward. */
  access: Omit<ConnectOptions, 'endpoints'> = {};

  constructor(
    private readonly ca: string,
    private readonly rootPassword: string,
  ) {}

  options(hosts: readonly string[]) {
    return { endpoints: hosts.map((host) => `${host}:7101`), tls: { ca: this.ca }, ...this.access };
  }

  /** @param credentials by default root's */
  client(
    hosts: readonly string[],
    tuning: Partial<Tuning> = {},
    credentials: Credentials = { user: 'root', password: this.rootPassword },
  ): QuorateClient {
    const client = connectWith({ ...this.options(hosts), ...credentials }, tuning);
    this.clients.push(client);
    return client;
  }

  /** Returns a client that never fails over to another member. */
  only(host: string): QuorateClient {
    return this.client([host], { membersMs: Number.POSITIVE_INFINITY });
  }

  /** Waits until exactly these hosts are the voters, and all have caught up with one leader. */
  settled(hosts: readonly string[]): Promise<{ leader: string; followers: string[]; term: number }> {
    const clients = hosts.map((host) => this.only(host));
    const look = async () => {
      const states = await Promise.all(clients.map((client) => stateAmong(hosts, client).catch(() => undefined)));
      const term = states[0]?.term;
      const leader = hosts[states.findIndex((state) => state && state.memberId === state.leaderId)];
      if (term === undefined || leader === undefined || states.some((state) => state?.term !== term)) return undefined;
      return { leader, followers: hosts.filter((host) => host !== leader), term };
    };
    return until(`${hosts.join(', ')} form a cluster`, look, 120_000, 100);
  }

  async close(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
  }
}

/** Returns the member's status, or undefined if its membership is not exactly these voters. */
async function stateAmong(hosts: readonly string[], client: QuorateClient): Promise<MemberStatus | undefined> {
  await client.config.get('prod/greeting');
  const { members } = await client.cluster.members();
  const voters = members.filter(
    ({ learner, clientAddress }) => !learner && hosts.includes(clientAddress.split(':')[0] ?? ''),
  );
  return voters.length === hosts.length && members.length === hosts.length ? client.cluster.status() : undefined;
}
