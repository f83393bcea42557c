/** Builders for canary release commands in the namespace `prod`. */
import { present } from '../../../src/base/assert.js';
import { MEMBER } from '../../../src/base/ids.js';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import type { ReleaseBeginCommand } from '../../../src/core/machine/commands/release-begin.js';
import type { ReleaseJudgeCommand } from '../../../src/core/machine/commands/release-judge.js';
import type { ReleaseMoveCommand } from '../../../src/core/machine/commands/release-move.js';
import type { ConfigChange } from '../../../src/core/model/publication.js';
import type { Action, ConsumerCounts, Decision } from '../../../src/core/model/releases/analysis.js';
import type { Evidence } from '../../../src/core/model/releases/legacy-analysis.js';
import type { Release, Step } from '../../../src/core/model/releases/release.js';
import type { ReleasePlan } from '../../../src/core/model/releases/rollout.js';
import { publish } from './builders.js';
import { Driver } from './driver.js';

/** Builds changes from values by key. A null value deletes the document. */
export function changes(texts: Readonly<Record<string, string | null>>): ConfigChange[] {
  return Object.entries(texts).map(([key, text]) => ({
    namespace: 'prod',
    key,
    content: text === null ? 'delete' : { value: Buffer.from(text), contentType: '', sha256: `of ${text}` },
    ifVersion: undefined,
  }));
}

export function step(given: Partial<Step> = {}): Step {
  const who = { services: [], zones: [], versions: [], expressions: [] };
  return { who, count: 0, percent: 0, by: '', forMs: 20_000, ...given };
}

export function begin(texts: Parameters<typeof changes>[0], plan: Partial<ReleasePlan> = {}): ReleaseBeginCommand {
  const steps = [step({ count: 1 }), step({ percent: 50 })];
  return {
    ...publish(changes(texts)),
    kind: 'releaseBegin',
    plan: { steps, guard: { acceptRefusals: 0 }, salt: 's', limit: 100, ...plan },
  };
}

export function move(id: number, to: ReleaseMoveCommand['move'], ifStep = 0): ReleaseMoveCommand {
  return {
    kind: 'releaseMove',
    namespace: 'prod',
    id,
    move: to,
    ifStep,
    limit: 200,
    author: 'bob',
    comment: 'why not',
  };
}

/** Defaults to one canary and three baseline consumers. */
export function evidence(
  chosen: Partial<ConsumerCounts> = {},
  rest: Partial<ConsumerCounts> = {},
  doubt = '',
): Evidence {
  const none = { failing: 0, unchecked: 0, refused: 0, calls: 0, errors: 0 };
  const counts = { chosen: { ...none, consumers: 1, ...chosen }, rest: { ...none, consumers: 3, ...rest } };
  return { ...counts, failure: 'NOT_SERVING', refusal: 'too small', doubt, leastMs: 0 };
}

/** Builds an analysis result that asks for the action. */
export function decision(action: Action | undefined, verdict: Decision['verdict'] = 'BAD'): Decision {
  const { chosen, rest } = evidence();
  return { verdict, why: 'errors', chosen, rest, canaries: [], values: [], leastMs: 0, action };
}

export class ReleaseDriver extends Driver {
  override level = KNOWN_LEVEL;

  /** Starts a release and returns its ID. */
  begin(...given: Parameters<typeof begin>): number {
    this.ok(begin(...given), 'configPublish');
    return this.machine.revision;
  }

  release(id: number): Release {
    return present(this.machine.releases.get('prod', id), 'the release exists');
  }

  /** Applies an analysis result five seconds after the previous command. */
  analyze(id: number, found: Evidence, other: Partial<ReleaseJudgeCommand> = {}): Release {
    const release = this.release(id);
    const round = this.machine.releases.analysisResultOf(release)?.round ?? 0;
    const seen = { namespace: 'prod', id, movedAt: release.movedAt, round, evidence: found, nextLimit: 300 };
    this.clock += 5_000;
    this.requests([{ command: { kind: 'releaseJudge', ...seen, ...other }, requestId: '', principal: MEMBER }]);
    return this.release(id);
  }
}
