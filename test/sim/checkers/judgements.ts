/**
 * The guard of releases, whoever leads: a release is taken back with its second bad judgement and at no other time, once, and says those numbers. An outage is
 * no bad judgement. A step lasts its good time, and the document changes only when the release is for all.
 */
import type { Applied } from '../../../src/core/machine/types.js';
import type { AnalysisResult } from '../../../src/core/model/canary-analysis.js';
import type { Release } from '../../../src/core/model/release.js';
import type { World } from '../world.js';

export const guardedNamespace = 'guarded';
export const stepMs = 400;

export class Judgements {
  /** Releases whose two bad judgements were of different terms. */
  acrossElections = 0;
  private isRunning = false;
  private badTerms: number[] = [];
  private goodMs = 0;
  private goodAt: number | undefined;

  constructor(private readonly world: World) {}

  /** An entry was applied for the first time. */
  onApplied({ changes, meta }: Applied): void {
    for (const { changes: ofRevision } of changes) {
      const written = (root: string) =>
        ofRevision.find(
          ({ current }) => !current.deleted && current.key.startsWith(`/quorate/${root}/${guardedNamespace}/`),
        );
      const record = <T>(root: string): T | undefined => {
        const value = written(root)?.current.value;
        return value && JSON.parse(Buffer.from(value).toString());
      };
      const [judgement, release] = [record<AnalysisResult>('judgement'), record<Release>('release')];
      if (Boolean(written('config')) !== (release?.state === 'FOR_ALL'))
        this.wrong('the document changes at another time than that for all');
      if (judgement) this.onJudgement(judgement, meta);
      if (judgement && this.badTerms.length >= 2 !== (release?.state === 'TAKEN_BACK'))
        this.wrong(`a release is ${release?.state ?? 'RUNNING'} after ${this.badTerms.length} bad judgements`);
      if (release) this.onRelease(release);
    }
  }

  private onJudgement({ verdict, chosen, rest }: AnalysisResult, { clock, appliedTerm }: Applied['meta']): void {
    if (!this.isRunning) this.wrong('a release is judged that has ended');
    const right = rest.failing > 0 ? 'UNSURE' : chosen.failing > 0 ? 'BAD' : 'GOOD';
    if (verdict !== 'UNSURE' && verdict !== right) this.wrong(`a judgement is ${verdict} instead of ${right}`);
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
      this.wrong(`release ${id} ${begins ? 'begins beside another' : 'moves after its end'}`);
    if (state === 'TAKEN_BACK') {
      if (!why.startsWith('1 of 1 that had it FAILING, 0 of 3 others')) this.wrong(`release ${id} says: ${why}`);
      if (new Set(this.badTerms).size > 1) this.acrossElections++;
    } else if (!begins && this.goodMs < stepMs)
      this.wrong(`release ${id} goes on after ${this.goodMs} ms of good time`);
    this.isRunning = state === 'RUNNING';
    this.badTerms = [];
    this.goodMs = 0;
    this.goodAt = undefined;
  }

  private wrong(sentence: string): void {
    this.world.violated('judgements', sentence);
  }
}
