/** Plans the undo of changes to a namespace's settings and release policies. Its freeze stays as it is. */
import { isDeepStrictEqual } from 'node:util';
import { present } from '../../base/assert.js';
import { asBuffer } from '../../base/bytes.js';
import type { PutNamespaceCommand } from '../../core/machine/commands/put-namespace.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { PolicyChange } from '../../core/model/change-entry.js';
import { coveredBy } from '../../core/model/config-schema.js';
import { need } from '../../core/model/grant.js';
import { defaultNamespaceSettings, type NamespaceSettings, namespaceKey } from '../../core/model/namespace-settings.js';
import type { ReleaseRules } from '../../core/model/releases/policy.js';
import type { Call } from '../call/call.js';
import { policyFields } from '../changes/changed-fields.js';
import { combined, type Entries, type Plan, planOf, requiring, type Step, undoing, withOwner } from './plan.js';
import { revertFields } from './revert-fields.js';

/** The parts that are written separately: each policy under `/PATTERN`, and the other settings. */
type Rules = {
  readonly settings: PutNamespaceCommand['change'];
  readonly [policy: `/${string}`]: ReleaseRules | undefined;
};

interface Restoration {
  readonly step: Pick<Step, 'name' | 'action' | 'summary'>;
  readonly command: Pick<PutNamespaceCommand, 'change' | 'policy'>;
}

export function planPolicies<Res>(call: Call<Res>, entries: Entries<PolicyChange>): Plan {
  const [{ namespace }] = entries;
  const record = present(currentVersion(call.machine, namespaceKey(namespace)), 'obstacleTo has found the settings');
  const now = rulesOf(asBuffer(record.value).toString());
  const changes = entries.map(({ before, after }) => ({ before: rulesOf(before), after: rulesOf(after) }));
  const { value, conflicts } = revertFields(now, changes);
  const target = value as Rules;
  const mayRead = (part: string) =>
    part === 'settings' || call.permissions.allows(need.some(coveredBy('read', { namespace, pattern: part.slice(1) })));
  const parts = (Object.keys({ ...now, ...target }) as (keyof Rules)[]).filter(
    (part) => !isDeepStrictEqual(now[part], target[part]) && mayRead(part),
  );
  /** All parts are in one record, so each write expects the revision of the one before. */
  let ifRevision = record.modRevision;
  return combined(
    parts.map((part) => {
      const { step, command } =
        part === 'settings'
          ? ofSettings(now.settings, target.settings)
          : ofPolicy(namespace, part.slice(1), target[part]);
      const resource = step.name
        ? { kind: 'policy', name: `${namespace}/${step.name}` }
        : { kind: 'namespace', name: namespace };
      const changed = conflicts.filter(([first]) => first === part).map(([, field = 'the policy']) => field);
      const changedSince = changed.length > 0 ? `a later change set ${changed.join(', ')}` : undefined;
      const owned = withOwner(call, resource, {
        ...step,
        kind: 'policy',
        namespace,
        changedSince,
        replaces: ifRevision,
        warnings: [],
      });
      const own = entries.filter((_, at) => !isDeepStrictEqual(changes[at]?.before[part], changes[at]?.after[part]));
      const write = undoing(call, own, () => ({ kind: 'putNamespace', namespace, ...command, ifRevision }));
      return planOf(requiring(call, need.admin, owned), async (label, requestId) => {
        ifRevision = await write(label, requestId);
        return ifRevision;
      });
    }),
  );
}

function rulesOf(json = '{}'): Rules {
  const { policies = [], freeze: _freeze, ...settings } = JSON.parse(json) as Partial<NamespaceSettings>;
  return {
    settings: { ...defaultNamespaceSettings, merge: 'patch', ...settings },
    ...Object.fromEntries(policies.map(({ pattern, ...rules }) => [`/${pattern}`, rules])),
  };
}

function ofSettings(now: Readonly<Record<string, unknown>>, target: Rules['settings']): Restoration {
  const changed = Object.entries(target).filter(([name, value]) => now[name] !== value);
  const summary = `restore the earlier settings: ${changed.map((field) => field.join(' ')).join(', ')}`;
  return { step: { name: '', action: 'restore', summary }, command: { change: Object.fromEntries(changed) } };
}

function ofPolicy(namespace: string, pattern: string, target: ReleaseRules | undefined): Restoration {
  // A later change may have added `requireTraffic`, which implies `requireSignal`.
  const rules = target?.requireTraffic ? { ...target, requireSignal: true } : target;
  const command = { change: {}, policy: { pattern, rules } };
  if (!rules)
    return {
      step: { name: pattern, action: 'delete', summary: 'delete the policy, because it did not exist then' },
      command,
    };
  const after = JSON.stringify({ policies: [{ ...rules, pattern }] });
  const [field] = policyFields({ namespace, after }, { allows: () => true });
  return {
    step: { name: pattern, action: 'restore', summary: `restore the earlier policy: ${field?.after}` },
    command,
  };
}
