/**
 * Checks canary analysis across leader changes. A release is rolled back exactly once, on its second bad result, and
 * reports that result's numbers. An outage is not a bad result. A step lasts its full healthy time, and the document
 * changes only on promotion.
 */

import type { ApplyResult } from '../../../src/core/machine/types.js';
import { displayText } from '../../../src/core/model/messages/display.js';
import type { AnalysisResult } from '../../../src/core/model/releases/analysis.js';
import type { Release } from '../../../src/core/model/releases/release.js';
import type { World } from '../world.js';

export const guardedNamespace = 'guarded';
export const stepMs = 400;

export class CanaryAnalysisChecker {
  /** Releases whose two bad results came from different terms. */
  acrossElections = 0;
  private isRunning = false;
  private badTerms: number[] = [];
  private goodMs = 0;
  private goodAt: number | undefined;

  constructor(private readonly world: World) {}

  /** Called the first time any member applies an entry. */
  onApplied({ changes, meta }: ApplyResult): void {
    for (const { changes: ofRevision } of changes) {
      const written = (root: string) =>
        ofRevision.find(
          ({ current }) => !current.deleted && current.key.startsWith(`/quorate/${root}/${guardedNamespace}/`),
        );
      const record = <T>(root: string): T | undefined => {
        const value = written(root)?.current.value;
        return value && JSON.parse(Buffer.from(value).toString());
      };
      const [analysisResult, release] = [record<AnalysisResult>('judgement'), record<Release>('release')];
      if (Boolean(written('config')) !== (release?.state === 'FOR_ALL'))
        this.wrong('the document change and the promotion are not in the same revision');
      if (analysisResult) this.onAnalysisResult(analysisResult, meta);
      if (analysisResult && this.badTerms.length >= 2 !== (release?.state === 'TAKEN_BACK'))
        this.wrong(`a release is ${release?.state ?? 'RUNNING'} after ${this.badTerms.length} bad analysis results`);
      if (release) this.onRelease(release);
    }
  }

  private onAnalysisResult(
    { verdict, chosen, rest }: AnalysisResult,
    { clock, appliedTerm }: ApplyResult['meta'],
  ): void {
    if (!this.isRunning) this.wrong('a release was analyzed after it ended');
    const right = rest.failing > 0 ? 'UNSURE' : chosen.failing > 0 ? 'BAD' : 'GOOD';
    if (verdict !== 'UNSURE' && verdict !== right) this.wrong(`an analysis result is ${verdict}, expected ${right}`);
    if (verdict === 'BAD') this.badTerms.push(appliedTerm);
    if (verdict === 'GOOD') {
      this.badTerms = [];
      this.goodMs += clock - (this.goodAt ?? clock);
    }
    this.goodAt = verdict === 'GOOD' ? clock : undefined;
  }

  private onRelease({ id, state, movedAt, why }: Release): void {
    const begins = movedAt === id;
    if (begins === this.isRunning)
      this.wrong(`release ${id} ${begins ? 'started while another was running' : 'changed after it ended'}`);
    if (state === 'TAKEN_BACK') {
      if (!displayText(why).startsWith('1 of 1 canaries are failing, compared with 0 of 3 consumers'))
        this.wrong(`release ${id} has the wrong rollback reason: ${why}`);
      if (new Set(this.badTerms).size > 1) this.acrossElections++;
    } else if (!begins && this.goodMs < stepMs)
      this.wrong(`release ${id} advanced after only ${this.goodMs} ms of healthy time`);
    this.isRunning = state === 'RUNNING';
    this.badTerms = [];
    this.goodMs = 0;
    this.goodAt = undefined;
  }

  private wrong(message: string): void {
    this.world.violated('judgements', message);
  }
}
