/**
 * Checks proposals across leader changes. Each is published at most once, not before it is due on a majority of the
 * voters' clocks, and never over another edit. A temporary change is undone unless its own document was edited. Every
 * dependent always has its layer's current value.
 */
import { decodeJson } from '../../../src/base/bytes.js';
import type { ApplyResult, KeyChange } from '../../../src/core/machine/types.js';
import { parseConfigKey } from '../../../src/core/model/config-keys.js';
import { displayText } from '../../../src/core/model/messages/display.js';
import { type Proposal, type ProposalState, proposalIdOf } from '../../../src/core/model/proposal.js';
import type { World } from '../world.js';

export const proposedNamespace = 'proposed';
export const layerKey = 'layer';
/**
 * A dependent's value is the layer's value, this separator, and the dependent's own values. Every edit writes a unique
 * text.
 */
export const separator = '|';

const successors: Partial<Record<ProposalState, readonly ProposalState[]>> = {
  WAITING: ['WAITING', 'OUTDATED', 'TEMPORARY', 'PUBLISHED', 'WITHDRAWN'],
  OUTDATED: ['WITHDRAWN'],
  TEMPORARY: ['TEMPORARY', 'PUBLISHED', 'EXPIRED'],
};

interface Tracked {
  state: ProposalState;
  /** The document's own values when the proposal was made. */
  readonly original: string | undefined;
}

export class Proposals {
  /** The number of layer undos that followed an edit of a dependent's own values. */
  undoneAfterEdits = 0;
  private readonly values = new Map<string, string>();
  private readonly tracked = new Map<number, Tracked>();
  private lastEditOfDependent = 0;
  private reachedMs = 0;

  constructor(private readonly world: World) {}

  /** Proposals that have yet to be published or undone. */
  get pending(): number[] {
    return [...this.tracked].flatMap(([id, { state }]) => (state === 'WAITING' || state === 'TEMPORARY' ? id : []));
  }

  /** Records the voters' clock readings that a leader received. */
  onClocks(times: readonly number[], voters: number): void {
    const reached = times.filter((time) => 2 * times.filter((other) => other >= time).length > voters);
    this.reachedMs = Math.max(this.reachedMs, ...reached);
  }

  /** Called the first time any member applies an entry. */
  onApplied({ changes }: ApplyResult): void {
    for (const { revision, changes: ofRevision } of changes) {
      const before = new Map(this.values);
      for (const change of ofRevision) this.noteDocument(change);
      for (const { current } of ofRevision) {
        const proposal = !current.deleted && proposalIdOf(current.key) && decodeJson<Proposal>(current.value);
        if (proposal && proposal.namespace === proposedNamespace) this.onProposal(proposal, before);
      }
      for (const [key, value] of this.values) {
        if (key === layerKey) continue;
        if (ownText(value) !== ownText(before.get(key))) this.lastEditOfDependent = revision;
        const layer = this.values.get(layerKey);
        if (!value.startsWith(layer + separator)) this.wrong(`${key} is "${value}", but its layer is "${layer}"`);
      }
    }
  }

  private noteDocument({ current }: KeyChange): void {
    const name = parseConfigKey(current.key);
    if (name?.namespace !== proposedNamespace) return;
    if (current.deleted) this.values.delete(name.key);
    else this.values.set(name.key, Buffer.from(current.value).toString());
  }

  /** The simulated proposals name one document, and have its new text as their comment. */
  private onProposal(proposal: Proposal, before: ReadonlyMap<string, string>): void {
    const { id, state, terms, comment: proposed } = proposal;
    const reason = displayText(proposal.why);
    const key = proposal.changes[0]?.key ?? '';
    const [was, is] = [ownText(before.get(key)), ownText(this.values.get(key))];
    const { state: former, original } = this.tracked.get(id) ?? { state: 'WAITING', original: was };
    this.tracked.set(id, { state, original });
    const expect = (holds: boolean, problem: string) => holds || this.wrong(`proposal ${id} ${problem} (${reason})`);
    expect(successors[former]?.includes(state) ?? false, `goes from ${former} to ${state}`);
    if (former === 'WAITING' && (state === 'TEMPORARY' || state === 'PUBLISHED')) {
      expect(terms.atMs <= this.reachedMs, 'is published early');
      expect(was === original, `overwrites "${was}"`);
      expect(is === proposed, `publishes "${is}"`);
    } else if (state === 'EXPIRED') {
      expect(reason.startsWith('withdrawn') || terms.untilMs <= this.reachedMs, 'is undone early');
      expect(was === proposed, `is undone over "${was}"`);
      expect(is === original, `restores "${is}" instead of "${original}"`);
      if (key === layerKey && this.lastEditOfDependent > proposal.publishedAt) this.undoneAfterEdits++;
    } else {
      expect(is === was, `changes ${key} when it becomes ${state}`);
      expect(state !== 'PUBLISHED' || is !== proposed, 'is never undone');
    }
  }

  private wrong(message: string): void {
    this.world.violated('proposals', message);
  }
}

function ownText(value: string | undefined): string | undefined {
  return value?.split(separator).at(-1);
}
