/** Resolves the cluster's names through a member, or from the cache if no member has a fresher response. */
import { anonymousCredential } from '../../base/auth/anonymous-credential.js';
import { RecentMap } from '../../base/collections/recent-map.js';
import { headerBytes, type Query } from '../../foreign/dns/query.js';
import { Rcode } from '../../foreign/dns/rcode.js';
import { maxResponseBytes, type Transport } from '../../foreign/dns/response.js';
import { agentHeaders, agentPaths, unknownAgentReason } from '../../wire/agent.js';
import type { AgentCredentials } from './credentials.js';
import { contentOf, isTruncated, rcodeOf, replayed } from './dns-messages.js';
import type { HostSession } from './host-session.js';
import type { Members, Reply } from './members.js';
import { MergedRequests } from './merged-requests.js';
import { orCached } from './patience.js';
import type { ResponseCache } from './response-cache.js';

const requestMs = 1_500;
const patienceMs = 500;
/** Further queries go to no member, because each one in flight needs a connection. */
const maxInFlight = 256;
/** How long a name is assumed to stay missing, and how many such names are remembered. */
const missingMs = 1_000;
const maxMissing = 1_000;

export class ClusterDns {
  private inFlight = 0;
  private readonly merged = new MergedRequests<Buffer | undefined>();
  private readonly missing = new RecentMap<string, { readonly untilMs: number; readonly response: Buffer }>(maxMissing);

  constructor(
    private readonly members: Members,
    private readonly session: Pick<HostSession, 'headers' | 'hasJoined' | 'sync'>,
    private readonly credentials: Pick<AgentCredentials, 'headers'>,
    private readonly cache: ResponseCache,
  ) {}

  /** Call this when a name may have appeared. */
  forgetMissing(): void {
    this.missing.clear();
  }

  /** Returns undefined if there is no response. */
  async resolve(query: Query, message: Buffer, transport: Transport): Promise<Buffer | undefined> {
    const { question, edns, opcode, isWellFormed } = query;
    if (!question || !isWellFormed || opcode !== 0) return (await this.ask(message, transport))?.body;
    const key = `dns ${question.name.toLowerCase()} ${question.type} ${question.class} ${edns?.version} ${edns?.dnssecOk}`;
    const maxBytes = maxResponseBytes(query, transport);
    const missing = this.missing.get(key);
    if (missing && performance.now() < missing.untilMs) return replayed(missing.response, query, maxBytes);
    const request = this.merged.join(`${key} ${transport} ${maxBytes}`, () => this.refresh(key, message, transport));
    const response = await orCached(request, this.cache.get(key), this.members, patienceMs);
    if (response) return replayed(response, query, maxBytes);
    const cached = this.cache.get(key);
    if (cached) this.cache.noteUse(cached);
    return cached && replayed(cached.body, query, maxBytes);
  }

  private async refresh(key: string, message: Buffer, transport: Transport): Promise<Buffer | undefined> {
    const reply = await this.ask(message, transport);
    const content = reply && contentOf(reply.body);
    if (!reply || !content || isTruncated(reply.body)) return reply?.body;
    const staleMs = Number(reply.headers[agentHeaders.staleMs]) || 0;
    const maxAgeMs = Number(reply.headers[agentHeaders.maxStaleMs]) || undefined;
    const fresh = { ...content, currentAtMs: Date.now() - staleMs, maxAgeMs, headers: {}, body: reply.body };
    const { body } = this.cache.update(key, fresh, staleMs > 0);
    if (rcodeOf(body) === Rcode.NXDOMAIN)
      this.missing.set(key, { untilMs: performance.now() + missingMs, response: body });
    return body;
  }

  private async ask(message: Buffer, transport: Transport): Promise<Reply | undefined> {
    if (this.inFlight >= maxInFlight) return undefined;
    const { members, session } = this;
    this.inFlight++;
    try {
      let hasKey = session.hasJoined;
      for (let attempt = 0; attempt <= members.count; attempt++) {
        const reply = await this.send(message, transport, hasKey).catch(() => undefined);
        if (!reply) continue;
        const isAnswer = reply.status === 200 && reply.body.length >= headerBytes;
        if (isAnswer && rcodeOf(reply.body) !== Rcode.SERVFAIL) return reply;
        if (reply.reason === unknownAgentReason) {
          // Joining again needs a quorum, so the query does not wait for it.
          void session.sync();
          hasKey = false;
        } else members.avoidReader(reply.member);
      }
      return undefined;
    } finally {
      this.inFlight--;
    }
  }

  private send(message: Buffer, transport: Transport, hasKey: boolean): Promise<Reply> {
    const { members, session } = this;
    const path = `${agentPaths.dns}?${transport}${hasKey ? '' : `&node=${session.headers[agentHeaders.node]}`}`;
    const headers = hasKey ? { ...session.headers, authorization: anonymousCredential } : this.credentials.headers();
    return members.read({ method: 'PUT', path: `/v1/${path}`, headers, body: message }, requestMs);
  }
}
