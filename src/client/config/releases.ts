/** Manages canary releases, which deliver document changes to some consumers first. */
import { pause } from '../../base/async/timers.js';
import { Code, QuorateError } from '../../base/errors.js';
import {
  type BeginReleaseResponse,
  type GetReleaseResponse,
  type ListReleasesResponse,
  type RolloutIn,
  releaseService,
} from '../../wire/proto/gen/quorate.js';
import type { releaseMoves } from '../../wire/proto/plain-release.js';
import {
  moveNumbers,
  plainPreview,
  plainRelease,
  type Release,
  type ReleasePreview,
  type RolloutOptions,
  rolloutRequest,
} from '../../wire/proto/plain-release.js';
import { invokeMethod } from '../callbacks.js';
import { invalidArgument, list, rejectWireName } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { readMessage } from '../connection/read.js';
import type { CallOptions, Input, ReadOptions } from '../options.js';
import { warnAboutZeros } from '../warnings.js';
import { type MutationOptions, type PublishChange, type PublishOptions, publishRequest } from './config-changes.js';
import { withKey } from './document.js';

/** Identifies a release. Any `Release` can be passed as one. */
export type ReleaseRef = Pick<Release, 'namespace' | 'id'>;
/** An action on a release: NEXT (advance), FINISH (promote), BACK (abort), HOLD (pause) or RESUME. */
export type ReleaseMove = (typeof releaseMoves)[number];

/** The steps of a canary release and the rules for moving through them. */
export interface CanaryOptions extends Input<Omit<RolloutOptions, 'byHand' | 'acceptRefusals'>> {
  /** Disables canary analysis, so that the release moves only when you advance, promote or abort it. */
  readonly manual?: boolean | undefined;
  /** How many consumers may reject the new version before the release is rolled back. */
  readonly acceptRejections?: number | undefined;
}

/** Options for `releases.begin` and `releases.preview`. */
export interface BeginReleaseOptions extends Omit<PublishOptions, 'waitMs'>, CanaryOptions {}

/** A release that has just started. */
export interface BegunRelease extends Release {
  /** The number of processes that the first step selects. */
  readonly chosen: number;
  /** The number of processes that match the first step's filters, whether or not the step selects them. */
  readonly of: number;
  /** Members that did not respond. Their consumers are not counted. */
  readonly silent: readonly string[];
  /** Waits until the release is promoted, rolled back or paused. See `ReleaseClient.ended`. */
  ended(options?: Pick<CallOptions, 'signal'>): Promise<Release>;
}

/** Options for advancing, promoting, aborting or pausing a release. */
export interface MoveReleaseOptions extends MutationOptions {
  /** Fails with RELEASE_MOVED unless the release is at this step. */
  readonly ifStep?: number | undefined;
  /** The reason for bypassing a release policy that requires a health signal. Needs `config override`. */
  readonly override?: string | undefined;
}

/** Options for `releases.list`. */
export interface ListReleasesOptions extends ReadOptions {
  /** Returns only releases of this document. */
  readonly key?: string | undefined;
  /** Returns only releases that have not ended. */
  readonly open?: boolean | undefined;
}

const pollMs = 500;
const stepFields = [
  'count',
  'percent',
  'services',
  'zones',
  'versions',
  'expressions',
  'by',
  'forMs',
  'bake',
  'approval',
  'remainingServices',
];

/** Manages canary releases. Available as `quorate.config.releases`. */
export class ReleaseClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /**
   * Starts a canary release of up to 128 changes in one namespace. Consumers receive the changes together.
   * @throws QuorateError RELEASE_RUNNING, TAKEN_BACK, or any error of `config.publish`
   */
  async begin(changes: readonly PublishChange[], options: BeginReleaseOptions = {}): Promise<BegunRelease> {
    const begun = await this.connection.unary(procedures.begin, this.beginRequest(changes, options), options);
    return { ...begun, ended: (waiting) => this.ended(begun, waiting) };
  }

  /** A dry run of `begin`. Throws the same errors, or lists the consumers that each step would select. */
  async preview(changes: readonly PublishChange[], options: BeginReleaseOptions = {}): Promise<ReleasePreview> {
    return this.connection.unary(procedures.preview, { release: this.beginRequest(changes, options) }, options);
  }

  /**
   * Advances a release to its next step, or promotes it if it is at the last step.
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  advance(release: ReleaseRef, options?: MoveReleaseOptions): Promise<Release> {
    return this.move(release, 'NEXT', options);
  }

  /**
   * Promotes a release: its versions become the stable versions, which all consumers receive.
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  promote(release: ReleaseRef, options?: MoveReleaseOptions): Promise<Release> {
    return this.move(release, 'FINISH', options);
  }

  /**
   * Aborts a release: its canaries return to the stable versions.
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  abort(release: ReleaseRef, options?: MoveReleaseOptions): Promise<Release> {
    return this.move(release, 'BACK', options);
  }

  /**
   * Pauses a release at its current step until it is resumed, advanced, promoted or aborted.
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  pause(release: ReleaseRef, options?: MoveReleaseOptions): Promise<Release> {
    return this.move(release, 'HOLD', options);
  }

  /**
   * Starts the current step of a paused or suspended release over.
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  resume(release: ReleaseRef, options?: MoveReleaseOptions): Promise<Release> {
    return this.move(release, 'RESUME', options);
  }

  /**
   * The general form of `advance` (NEXT), `promote` (FINISH), `abort` (BACK), `pause` (HOLD) and `resume` (RESUME).
   * @throws QuorateError RELEASE_NOT_FOUND, RELEASE_MOVED
   */
  async move({ namespace, id }: ReleaseRef, move: ReleaseMove, options: MoveReleaseOptions = {}): Promise<Release> {
    const { ifStep, override, author, comment } = options;
    const requestId = this.connection.nextRequestId();
    const request = { namespace, id, move: moveNumbers[move], ifStep, override, author, comment, requestId };
    return this.connection.unary(procedures.move, request, options);
  }

  /**
   * Returns the current state of a release.
   * @throws QuorateError RELEASE_NOT_FOUND
   */
  async get({ namespace, id }: ReleaseRef, options?: ReadOptions): Promise<Release> {
    return this.connection.unary(procedures.get, { namespace, id, read: readMessage(options) }, options);
  }

  /** Iterates over the releases of a namespace or a document, newest first. Pages are fetched on demand. */
  async *list(name: string, options?: ListReleasesOptions): AsyncGenerator<Release, void, undefined> {
    const { namespace, key } = withKey(name, options);
    const request = { namespace, key, open: options?.open, read: readMessage(options) };
    let beforeId = 0;
    do {
      const page: ListReleasesResponse = await this.connection.unary(
        procedures.list,
        { ...request, beforeId },
        options,
      );
      yield* page.releases.map(plainRelease);
      beforeId = page.nextBeforeId;
    } while (beforeId > 0);
  }

  /**
   * Resolves when the release stops running because it was promoted (FOR_ALL), rolled back (TAKEN_BACK) or paused
   * (WAITING). Keeps waiting through a step's approval, a suspension and temporary cluster failures.
   */
  async ended(
    release: ReleaseRef,
    options?: Pick<CallOptions, 'signal'> & { readonly onPoll?: ((release: Release) => void) | undefined },
  ): Promise<Release> {
    for (;;) {
      const found = await this.poll(release, options?.signal);
      void invokeMethod(this.connection.log, options, 'onPoll', found);
      if (found.state !== 'RUNNING' && !found.awaitsApproval) return found;
      await pause(pollMs, options?.signal);
    }
  }

  /** Reads a release, however long an outage lasts. */
  private async poll(release: ReleaseRef, signal: AbortSignal | undefined): Promise<Release> {
    const waiting = this.connection.stalls.expectResponse();
    try {
      for (; ; await pause(pollMs, signal)) {
        const found = await this.get(release, { signal }).catch(ignoreTransient);
        if (found) return found;
      }
    } finally {
      waiting.cancel();
    }
  }

  private beginRequest(changes: readonly PublishChange[], options: BeginReleaseOptions) {
    const request = { ...publishRequest(this.connection, changes, options), rollout: checkedRollout(options) };
    for (const { forMs } of options.manual ? [] : (options.steps ?? []))
      warnAboutZeros(this.connection.log, ["a release step's forMs", forMs, '5 minutes']);
    return request;
  }
}

/**
 * Rejects unknown step fields, because a misspelled filter would select every consumer.
 * @throws TypeError
 */
export function checkedRollout(options: CanaryOptions): RolloutIn {
  for (const [i, step] of list(options.steps ?? [], 'steps').entries())
    if (typeof step !== 'object' || !step || Object.keys(step).some((name) => !stepFields.includes(name)))
      throw invalidArgument(`steps[${i}]`, `an object with only the fields ${stepFields.join(', ')}`, step);
  list(options.conditions ?? [], 'conditions');
  list(options.tolerate ?? [], 'tolerate');
  rejectWireName(options, 'byHand', 'manual');
  rejectWireName(options, 'acceptRefusals', 'acceptRejections');
  return rolloutRequest({ ...options, byHand: options.manual, acceptRefusals: options.acceptRejections });
}

function ignoreTransient(error: unknown): undefined {
  const transient: readonly Code[] = [Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.RESOURCE_EXHAUSTED];
  if (!(error instanceof QuorateError && transient.includes(error.code))) throw error;
}

const releaseOf = ({ release }: GetReleaseResponse) => plainRelease(release);

const procedures = {
  begin: {
    method: releaseService.begin,
    convert: ({ release, chosen, of, silent }: BeginReleaseResponse) => ({
      ...plainRelease(release),
      chosen,
      of,
      silent,
    }),
  },
  preview: { method: releaseService.preview, convert: plainPreview },
  move: { method: releaseService.move, convert: releaseOf },
  get: { method: releaseService.get, convert: releaseOf },
  list: { method: releaseService.list, convert: (page: ListReleasesResponse) => page },
};
