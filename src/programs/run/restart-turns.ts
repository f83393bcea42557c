/**
 * Lets the instances of a service restart one at a time. They coordinate through the reasons of their own statuses,
 * which need no further permission and disappear with the instance.
 */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../base/thrown.js';
import type { Documents } from '../../client/binding/document-tree.js';
import { type Instance, type InstanceStatus, isUsable } from '../../client/registry/instance.js';
import type { Registration } from '../../client/registry/registration.js';
import type { RegistryView } from '../../client/registry/registry.js';
import { Rejection } from '../sync/rejection.js';
import type { Change } from '../sync/sync.js';
import { RestartOutcomes, reasonOf, reasons } from './restart-outcomes.js';
import { drain, type RunOptions } from './runner.js';

const retryMs = 1_000;
const pollMs = 100;

/** Identifies a change without revealing its content. Publishing the same content again makes a new change. */
export function changeIdOf(documents: Documents): string {
  const versions = [...documents.values()].map(({ key, version }) => `${key} ${version}`).sort();
  return createHash('sha256').update(versions.join('\n')).digest('hex').slice(0, 8);
}

export class RestartTurns {
  /** The last change that an instance failed with, or did not come back from. */
  private harmful: RestartOutcomes | undefined;
  private isWaiting = false;

  constructor(
    private readonly registration: Registration,
    private readonly options: RunOptions,
  ) {}

  /** True if a newer registration has taken over the instance. */
  get isReplaced(): boolean {
    return this.registration.replaced;
  }

  /**
   * Waits until no other instance is restarting, or has waited longer.
   * @throws Rejection if the change has taken another instance out of service, unless it is a rollback
   */
  async take(changeId: string, { afterRevision, isRollback }: Change, signal: AbortSignal): Promise<void> {
    const { client, instance } = this.options;
    const outcomes = this.harmful?.changeId === changeId ? this.harmful : new RestartOutcomes(changeId, afterRevision);
    const history = client.registry.watch({
      namespace: instance.namespace,
      services: [instance.service],
      afterRevision: outcomes.revision,
      progress: true,
      signal,
    });
    const over = new AbortController();
    const read = async () => {
      for await (const event of history) outcomes.observe(event);
      throw new Error('the watch of the service has ended');
    };
    read().catch((error: unknown) => over.abort(error));
    const stop = AbortSignal.any([signal, over.signal]);
    try {
      await this.waitForTurn(outcomes, isRollback, stop);
      stop.throwIfAborted();
    } finally {
      history.close();
      if (outcomes.lost.size + outcomes.failed.size > 0) this.harmful = outcomes;
    }
  }

  private async waitForTurn(outcomes: RestartOutcomes, isRollback: boolean, signal: AbortSignal): Promise<void> {
    const waiting = reasonOf('waiting', outcomes.changeId);
    const { status = 'UP', id } = this.options.instance;
    let reported: string | undefined;
    let sentWith: string | undefined;
    await this.follow(signal, async (instances, changedAt) => {
      // Until the history has caught up, it may show a failure that has since been resolved.
      if ([...instances.values()].some(({ revision }) => revision > outcomes.revision)) return false;
      const own = instances.get(id);
      const others = [...instances.values()].filter((each) => each !== own);
      if (!isRollback) checkOthers(others, outcomes, id);
      // An instance that gets no requests has no capacity to lose.
      if (this.isReplaced || (own && !isUsable(own))) return true;
      // Changes arrive in order, so a view that shows this request also shows all earlier ones.
      if (own?.statusReason !== waiting) {
        // Repeating a request that is on its way would change its place in the queue.
        if (sentWith === this.registration.lease) return false;
        sentWith = this.registration.lease;
        return !(await this.announce(status, waiting, signal));
      }
      sentWith = undefined;
      const ahead = others.find((each) => isAhead(each, own));
      if (ahead && ahead.id !== reported) this.options.report('waiting', `waiting for ${ahead.id} to restart first`);
      reported = ahead?.id;
      return !ahead && outcomes.revision >= changedAt;
    });
  }

  /** Starts the turn by taking the instance out of service. */
  drain(changeId: string): Promise<void> {
    return drain(this.registration, reasonOf('restarting', changeId), this.options);
  }

  /** Withdraws a request for a turn, if there is one. */
  async withdraw(signal: AbortSignal): Promise<void> {
    if (this.isWaiting) await this.announce(this.options.instance.status ?? 'UP', '', signal);
  }

  /** Waits until the cluster's health checks pass again. Returns false if `signal` is aborted first. */
  passesChecks(signal: AbortSignal): Promise<boolean> {
    return this.follow(signal, async (instances) => instances.get(this.options.instance.id)?.health !== 'FAILING');
  }

  /** Sets the instance's status, and retries until that succeeds. Returns false if it gives up. */
  async announce(status: InstanceStatus, reason: string, signal: AbortSignal): Promise<boolean> {
    while (!signal.aborted && this.registration.state !== 'closed') {
      try {
        await this.registration.setStatus(status, { reason, signal });
        this.isWaiting = reason.startsWith(reasons.waiting);
        return true;
      } catch (error) {
        if (!signal.aborted) this.options.report('trouble', `status not set to ${status} yet: ${errorMessage(error)}`);
        await sleep(retryMs, undefined, { signal }).catch(() => {});
      }
    }
    return false;
  }

  /**
   * Polls a live view of the service until `isDone` returns true. Returns false if `signal` is aborted first.
   * @param isDone gets the instances, and the revision of their last change
   */
  private async follow(
    signal: AbortSignal,
    isDone: (instances: RegistryView['current'], changedAt: number) => Promise<boolean>,
  ): Promise<boolean> {
    const { client, instance } = this.options;
    const view = client.registry.view(instance.namespace, instance.service, {
      subscriber: false,
      allowStale: false,
      signal,
    });
    let changedAt = 0;
    view.onChange(({ revision }) => {
      changedAt = revision;
    });
    try {
      for (; !signal.aborted; await sleep(pollMs)) {
        if (view.closed) throw view.error ?? new Error('the watch of the service has ended');
        if (view.revision > 0 && (await isDone(view.current, changedAt))) return true;
      }
      return false;
    } finally {
      view.close();
    }
  }
}

function checkOthers(others: readonly Instance[], { changeId, lost, failed }: RestartOutcomes, ownId: string): void {
  const reject = (id: string | undefined, cause: string): void => {
    if (id !== undefined) throw new Rejection(`not restarted, because ${id} ${cause}`, { retry: true });
  };
  const hasFailed = 'failed to start with this configuration';
  const reporting = others.find(({ statusReason }) => statusReason === reasonOf('failed', changeId));
  if (reporting) lost.add(reporting.id);
  reject(reporting?.id, hasFailed);
  const isMissing = (id: string) => id !== ownId && !others.some((each) => each.id === id && isUsable(each));
  reject([...lost].find(isMissing), 'did not come back from its restart');
  reject(others.find(({ id, lease }) => failed.get(id) === lease)?.id, hasFailed);
}

function isAhead({ id, status, statusReason, revision }: Instance, own: Instance): boolean {
  if (statusReason.startsWith(reasons.restarting)) return true;
  // It is still restarting with its last good configuration.
  if (statusReason.startsWith(reasons.failed)) return status === 'DRAINING';
  return (
    statusReason.startsWith(reasons.waiting) && (revision === own.revision ? id < own.id : revision < own.revision)
  );
}
