/**
 * A member with its real API, whose log the test controls. A request runs until it proposes a command, which then waits
 * until the test commits it. Only one request runs at a time, so a seed decides the whole interleaving.
 */
import { onTestFinished } from 'vitest';
import { QuorateError } from '../../../../src/base/errors.js';
import { index, MEMBER } from '../../../../src/base/ids.js';
import { useWallClock } from '../../../../src/base/wall-clock.js';
import { connect } from '../../../../src/client/index.js';
import type { Command } from '../../../../src/core/machine/commands/all.js';
import { StateMachine } from '../../../../src/core/machine/state-machine.js';
import type { StateMachineMeta, Write } from '../../../../src/core/machine/types.js';
import type { ChangeEntry } from '../../../../src/core/model/change-entry.js';
import { parseGrant } from '../../../../src/core/model/grant-text.js';
import { decodeCommand, encodeCommand } from '../../../../src/replica/codec/command-codec.js';
import { WALL } from '../../../core/machine/driver.js';
import { MemoryReader } from '../../../core/machine/memory-reader.js';
import { startMember } from '../../../protocols/nacos/member.js';
import { FakeReplica } from '../../../support/fake-replica.js';
import { Users } from '../../../support/users.js';
import { type State, stateOf } from './state.js';

/** What the caller meant. */
export interface Intent {
  readonly name: string;
  /** The reference lists it as working during a freeze, although it changes something that a freeze protects. */
  readonly passesFreeze?: boolean;
  /** An instance reports about itself. */
  readonly isByOwner?: boolean;
  /** The user `operator` changes its own roles. */
  readonly isByOperator?: boolean;
  /** It returns something to an earlier state. */
  readonly isUndo?: boolean;
  readonly undoes?: Commit | undefined;
}

export interface Commit {
  readonly intent: Intent;
  readonly command: Command | undefined;
  readonly wallMs: number;
  readonly before: State;
  readonly after: State;
  readonly writes: readonly Write[];
  /** Newest first. */
  readonly entries: readonly ChangeEntry[];
}

interface Proposed {
  readonly intent: Intent;
  readonly commit: () => Promise<void>;
}

const byCluster: Intent = { name: 'the cluster' };

export class ControlledLog {
  readonly replica = new FakeReplica();
  readonly commits: Commit[] = [];
  readonly proposed: Proposed[] = [];
  private readonly storage = new MemoryReader();
  private meta: StateMachineMeta | undefined;
  private intent = byCluster;
  private state: State = new Map();
  private lastId = 0;
  private onIdle = () => {};

  constructor() {
    const { replica } = this;
    this.observe(replica.machine);
    const submit = replica.submit.bind(replica);
    replica.submit = (given, requestId, deadlineMs, done, queue, principal, fingerprint) => {
      const { command } = decodeCommand(encodeCommand(given, requestId));
      const commit = () =>
        new Promise<void>((resolve) => {
          const settle: typeof done = (...outcome) => resolve(done(...outcome));
          submit(command, requestId, deadlineMs + 60_000, settle, queue, principal, fingerprint);
        });
      // The member's timers would make a run depend on real time. The operations stand in for them.
      if (principal === MEMBER) setImmediate(done, new QuorateError('NO_QUORUM', 'held back'), undefined);
      else if (this.intent === byCluster) void commit();
      else {
        this.proposed.push({ intent: this.intent, commit });
        this.onIdle();
      }
      return { cancel() {} };
    };
  }

  /** Runs a request until it proposes a command or ends. */
  start(intent: Intent, request: () => Promise<void>): Promise<void> {
    return this.runFor(intent, () => void request().then(() => this.onIdle()));
  }

  /** Commits the oldest command of a request, and lets the request continue. */
  async commitFor(intent: Intent): Promise<void> {
    const isOwn = (each: Proposed) => each.intent === intent;
    const [next] = this.proposed.splice(this.proposed.findIndex(isOwn), 1);
    const hasMore = this.proposed.some(isOwn);
    await this.runFor(intent, () => void next?.commit().then(() => hasMore && this.onIdle()));
  }

  /** The new leader has only what was stored, and starts with an entry without a time. It gets the proposed commands. */
  changeLeader(): void {
    const machine = new StateMachine({ reader: this.storage, cacheBytes: 0 });
    for (const record of this.storage.records()) machine.load(record);
    machine.finishLoad(this.meta);
    this.observe(machine);
    Object.assign(this.replica, { machine });
    const { clock, appliedIndex } = machine;
    machine.apply({ index: index(appliedIndex + 1), term: this.replica.term, clock, wallMs: 0, runs: [] }, () => true);
  }

  private async runFor(intent: Intent, step: () => void): Promise<void> {
    this.intent = intent;
    await new Promise<void>((resolve) => {
      this.onIdle = resolve;
      step();
    });
    this.intent = byCluster;
  }

  private observe(machine: StateMachine): void {
    const apply = machine.apply.bind(machine);
    machine.apply = (batch, own) => {
      const applied = apply(batch, own);
      const { writes, meta } = applied;
      this.storage.feed(writes);
      const { intent, state: before } = this;
      const entries = [...machine.changeLog.before()].filter(({ id }) => id > this.lastId);
      [this.meta, this.state, this.lastId] = [meta, stateOf(machine), entries[0]?.id ?? this.lastId];
      const command = batch.runs[0]?.requests[0]?.command;
      this.commits.push({ intent, command, wallMs: batch.wallMs, before, after: this.state, writes, entries });
      return applied;
    };
  }
}

export const web = { namespace: 'default', service: 'web' };
export const operatorRoles = ['day', 'night'];

export async function startWorld() {
  const log = new ControlledLog();
  const { replica } = log;
  const now = () => WALL + replica.machine.clock;
  onTestFinished(useWallClock(now));
  const { endpoints, http: nacos } = await startMember({}, replica);
  const users = new Users(replica).enable();
  // The other protocols' requests are anonymous.
  const grants = ['config write *', 'service manage *', 'key readwrite *', 'node write *', 'session'].map(parseGrant);
  users.change({ action: 'addRole', role: 'anonymous', grants });
  for (const role of operatorRoles) users.change({ action: 'addRole', role, grants: [parseGrant('admin')] });
  users.change({ action: 'addUser', user: 'operator', roles: operatorRoles, passwordHash: 'none' });
  users.change({ action: 'addRole', role: 'team', grants: [] });
  users.jwt('root');
  const clientOf = (user: string) => {
    const client = connect({ endpoints, token: users.session(user), timeoutMs: 60_000 });
    onTestFinished(() => client.close());
    return client;
  };
  const root = clientOf('root');
  for (const id of ['w1', 'w2'])
    await root.registry.grant({ ...web, id, address: '127.0.0.1', port: 1 }, { ttlMs: 300_000 });
  await root.config.put('shared/base.json', '{"n":0}');
  await root.config.put('default/app.json', '{"own":0}', { layers: ['shared/base.json'] });
  await root.config.put('default/old', '0');
  await root.config.delete('default/old');
  const http = async (method: string, path: string, body?: object) =>
    (await fetch(`http://${endpoints[0]}${path}`, { method, body: body ? JSON.stringify(body) : null })).text();
  log.commits.length = 0;
  return { log, replica, now, root, operator: clientOf('operator'), nacos, http, endpoint: endpoints[0] };
}

export type World = Awaited<ReturnType<typeof startWorld>>;
