/** Random commands for documents, releases, proposals and the rules of namespaces. */
import { replaySince } from '../../../../src/core/machine/replay-levels.js';
import type { DocumentName } from '../../../../src/core/model/config-keys.js';
import { quoting, verbatim } from '../../../../src/core/model/messages/message.js';
import type { ConfigChange, Publication, VersionLabel } from '../../../../src/core/model/publication.js';
import type { ReleasePlan } from '../../../../src/core/model/releases/rollout.js';
import { ENCRYPTED_PREFIX, KEYED_HASH } from '../../../../src/core/model/secret.js';
import { decision, evidence, step } from '../release-builders.js';
import type { Generators, Scene } from './scene.js';

/** The last one looks like a history record of the first. */
const keys = ['a', 'b', 'a/0000000001'];

function nameOf(s: Scene): DocumentName {
  return { namespace: s.namespace(), key: s.one('a', ...keys) };
}

function versionOf(s: Scene, { namespace, key }: DocumentName): number {
  return s.among(s.machine.documents.keptVersions(namespace, key)) ?? 1;
}

function contentOf(text: string) {
  return { value: Buffer.from(text), contentType: text === '3' ? 'text/x-ini' : 'text/plain', sha256: `of ${text}` };
}

/** Keeps the document's content type, as a put that states none does. */
function keepingType({ machine }: Scene, change: ConfigChange): ConfigChange {
  const { namespace, key, content } = change;
  if (content === 'delete' || machine.level < replaySince.stickyContentType) return change;
  const contentType = machine.config(namespace, key)?.contentType ?? content.contentType;
  return { ...change, content: { ...content, contentType }, defaultType: content.contentType };
}

function layeredOn(layer: DocumentName, version: number, own: string) {
  return { ...contentOf(`${own} on ${version}`), source: { layers: [{ ...layer, version }], own } };
}

function changeOf(s: Scene, name: DocumentName): ConfigChange {
  const { documents, secrets, level } = s.machine;
  const change = (content: ConfigChange['content']) => ({ ...name, content, ifVersion: s.maybe(0.03, 1) });
  const text = s.one('1', '2', '3');
  const layerVersion =
    name.key === 'b' && level >= replaySince.layers ? documents.currentVersion(name.namespace, 'a') : 0;
  if (s.chance(0.2)) return change('delete');
  if (layerVersion > 0 && s.chance(0.3)) return change(layeredOn({ ...name, key: 'a' }, layerVersion, text));
  if (!secrets.areUsedIn(name.namespace) || s.chance(0.7))
    return text === '2' ? keepingType(s, change(contentOf(text))) : change(contentOf(text));
  const value = Buffer.concat([ENCRYPTED_PREFIX, Buffer.from(text)]);
  return change({ ...contentOf(text), value, sha256: KEYED_HASH + text });
}

/** Includes the documents that have a changed one as their layer, as the member that prepares a publication does. */
function publicationOf(s: Scene): Publication & VersionLabel {
  const { rules, documents } = s.machine;
  const namespace = s.namespace();
  const named = [...new Set(s.some(2, () => nameOf(s).key))].map((key) => ({ namespace, key }));
  const derived = named.flatMap((layer) =>
    rules
      .dependentsOf(layer)
      .filter(({ key }) => !named.some((each) => each.key === key))
      .map(({ key }): ConfigChange => {
        const content = layeredOn(layer, documents.nextVersion(namespace, layer.key), '1');
        return { namespace, key, content, ifVersion: undefined, derived: true };
      }),
  );
  return {
    changes: [...named.map((name) => changeOf(s, name)), ...derived],
    preconditions: [],
    preparedAt: s.machine.revision,
    ...labelOf(s),
  };
}

/** Aborts a release, restores an earlier version of a document, or does both. */
function undoOf(s: Scene): Pick<Publication, 'changes' | 'aborts'> {
  const name = nameOf(s);
  const restores = versionOf(s, name);
  const stored = s.machine.configVersion(name.namespace, name.key, restores);
  const content = !stored || stored.deleted ? 'delete' : { ...stored, source: undefined };
  const release = s.among(s.machine.releases.open());
  return {
    changes: release && s.chance(0.6) ? [] : [{ ...name, content, ifVersion: undefined, restores }],
    aborts: release && [{ namespace: release.namespace, id: release.id }],
  };
}

function labelOf(s: Scene) {
  const flags = { replace: s.chance(0.4), again: s.chance(0.2) };
  return { author: s.one('', 'ann'), comment: 'why', publishedAtMs: s.nowMs, commit: s.maybe(0.3, 'abc'), ...flags };
}

function planOf(s: Scene): ReleasePlan {
  const first = step({ count: 1, forMs: s.one(0, 1_000), ...s.maybe(0.3, { approval: true }) });
  const steps = [first, step({ percent: 50, forMs: 1_000 })];
  return { steps, guard: s.maybe(0.8, { acceptRefusals: 0 }), salt: 's', limit: 100, pins: pinsOf(s) };
}

function pinsOf(s: Scene) {
  return s.maybe(0.4, { added: [s.below(3)], removed: s.chance(0.3) ? [s.below(3)] : [] });
}

export const configCommands = {
  configPublish: {
    weight: 4,
    draw: (s) => ({ kind: 'configPublish', ...publicationOf(s), ...s.maybe(0.2, undoOf(s)) }),
  },
  configRollback: {
    weight: 2,
    draw(s) {
      const name = nameOf(s);
      return { kind: 'configRollback', ...name, toVersion: versionOf(s, name), ifVersion: undefined, ...labelOf(s) };
    },
  },
  configForget: {
    weight: 2,
    draw(s) {
      const name = nameOf(s);
      return { kind: 'configForget', ...name, version: versionOf(s, name) };
    },
  },
  configPurge: {
    weight: 2,
    draw(s) {
      const { namespace, key } = nameOf(s);
      const version = s.machine.documents.lastVersion(namespace, key);
      return { kind: 'configPurge', namespace, documents: [{ key, version }] };
    },
  },
  removeNamespace: {
    weight: 1,
    draw: (s) => ({
      kind: 'removeNamespace',
      namespace: s.namespace(),
      documents: s.one([nameOf(s).key], keys),
      finish: s.maybe(0.6, { directories: [], readAt: 0 }),
    }),
  },
  releaseBegin: { weight: 4, draw: (s) => ({ kind: 'releaseBegin', ...publicationOf(s), plan: planOf(s) }) },
  releaseMove: {
    weight: 2,
    draw(s) {
      const { namespace = 'prod', id = 1 } = s.among(s.machine.releases.open()) ?? {};
      const move = s.one('NEXT', 'FINISH', 'BACK', 'HOLD', 'RESUME');
      const label = { author: s.one('', 'bob'), comment: '' };
      return { kind: 'releaseMove', namespace, id, move, ifStep: 0, limit: 200, pins: pinsOf(s), ...label };
    },
  },
  releaseJudge: {
    weight: 6,
    draw(s) {
      const { releases, level } = s.machine;
      const release = s.among(releases.open());
      const { namespace = 'prod', id = 1, movedAt = 1 } = release ?? {};
      const round = (release && releases.analysisResultOf(release)?.round) ?? 0;
      const selections = { limit: s.maybe(0.2, 150), pins: pinsOf(s), nextLimit: s.maybe(0.7, 300) };
      const command = { kind: 'releaseJudge', namespace, id, movedAt, round, ...selections } as const;
      if (level < replaySince.canaryRules || s.chance(0.15))
        return { ...command, evidence: evidence({ refused: s.one(0, 1) }) };
      const kind = s.one('rollback', 'suspend', 'suspend', 'resume', 'withdraw', 'retry');
      const action = s.maybe(0.7, { kind, ranks: [s.below(2)] });
      const why = quoting(verbatim('errors'), 'a quote');
      return { ...command, decision: { ...decision(action, action ? 'BAD' : s.one('GOOD', 'GOOD', 'UNSURE')), why } };
    },
  },
  propose: {
    weight: 3,
    draw(s) {
      const plan = s.maybe(0.3, planOf(s));
      const untilMs = plan ? 0 : s.one(0, s.nowMs + 5_000);
      const terms = { atMs: s.one(0, s.nowMs + 900), untilMs, approvals: s.one(0, 1), override: '', plan };
      const replaces = s.maybe(0.2, s.among(s.machine.proposals.openHeads())?.id) ?? 0;
      return { kind: 'propose', ...publicationOf(s), terms, replaces };
    },
  },
  proposalMove: {
    weight: 4,
    draw(s) {
      const move = s.one(
        { move: s.one('approve', 'approve', 'resume') },
        { move: 'due', nowMs: s.nowMs },
        { move: 'due', nowMs: s.nowMs },
        { move: s.one('withdraw', 'reject'), author: '', reason: 'no' },
      );
      return { kind: 'proposalMove', id: s.among(s.machine.proposals.openHeads())?.id ?? 1, names: [], ...move };
    },
  },
  putNamespace: {
    weight: 1,
    draw(s) {
      const requires = { requireRelease: s.chance(0.2), requireSignal: false, protectInUse: false };
      const rules = s.maybe(0.6, { steps: [], conditions: [], bakeMs: 0, ...requires });
      const part = s.one(
        { change: s.one({ approvals: s.one(0, 0, 1) }, { checkForm: s.chance(0.5) }) },
        { change: {}, policy: { pattern: s.one('a', 'b*'), rules } },
        { change: {}, freeze: s.one(null, { reason: 'why', author: '', untilMs: s.nowMs + 2_000 }) },
      );
      return { kind: 'putNamespace', namespace: s.namespace(), ...part };
    },
  },
  putSchema: {
    weight: 1,
    draw: (s) => ({
      kind: 'putSchema',
      namespace: s.namespace(),
      pattern: s.one('a', '*'),
      text: s.one(undefined, '{}', 'true'),
      checkedAt: s.maybe(0.5, s.machine.revision),
    }),
  },
  secretKeys: {
    weight: 1,
    draw(s) {
      const { master } = s.machine.secrets;
      if (!master || s.chance(0.2))
        return { kind: 'secretKeys', action: 'use', master: { name: 'main', fingerprint: s.one('f', 'g') } };
      const key = { namespace: s.namespace(), number: s.one(1, 2), master, wrapped: 'w' };
      return { kind: 'secretKeys', ...s.one({ action: 'add', key }, { action: 'rewrap', keys: [key] }) };
    },
  },
} satisfies Partial<Generators>;
