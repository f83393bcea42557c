/** Plans the undo of changes to a service's settings. */
import { isDeepStrictEqual } from 'node:util';
import { present } from '../../base/assert.js';
import { asBuffer } from '../../base/bytes.js';
import { type JsonObject, parseObject } from '../../base/json/json-object.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { SettingsChange } from '../../core/model/change-entry.js';
import { need } from '../../core/model/grant.js';
import { checksWithSecrets } from '../../core/model/health-check.js';
import { settingsKey } from '../../core/model/registry-keys.js';
import { settingsFromVersion, settingsJson } from '../../core/model/service-settings.js';
import type { Call } from '../call/call.js';
import { serviceFields } from '../changes/changed-fields.js';
import { type CheckRunner, tryChangedChecks } from '../registry/check-change.js';
import { type Entries, type FreezeTerms, noPlan, type Plan, planOf, requiring, undoing, withOwner } from './plan.js';
import { revertFields } from './revert-fields.js';

export interface ServiceOptions {
  /** Also skips the trial of changed health checks, and the service's minimum of usable instances. */
  readonly force: boolean;
  readonly checks: CheckRunner;
}

export function planSettings<Res>(
  call: Call<Res>,
  entries: Entries<SettingsChange>,
  { force, checks }: ServiceOptions,
  { override }: FreezeTerms,
): Plan {
  const [{ namespace, service, before: earliest }] = entries;
  const stored = present(
    currentVersion(call.machine, settingsKey(namespace, service)),
    'obstacleTo has found the settings',
  );
  const settingsOf = (json = '{}') => {
    const record = { ...stored, value: Buffer.from(json) };
    return { ...settingsFromVersion(namespace, service, record), checks: checksWithSecrets(record) };
  };
  // An omitted field and its default must compare as equal.
  const fieldsOf = (json: string | undefined): JsonObject => parseObject(settingsJson(settingsOf(json))) ?? {};
  const now = asBuffer(stored.value).toString();
  const changes = entries.map(({ before, after }) => ({ before: fieldsOf(before), after: fieldsOf(after) }));
  const { value, conflicts } = revertFields(fieldsOf(now), changes);
  if (isDeepStrictEqual(value, fieldsOf(now))) return noPlan;

  const settings = settingsOf(JSON.stringify(value));
  const json =
    earliest && isDeepStrictEqual(value, fieldsOf(earliest)) ? Buffer.from(earliest) : settingsJson(settings);
  const { version } = stored;
  const fields = serviceFields({ before: now, after: json.toString() });
  const restored = fields.map(({ name, after }) => (after ? `${name} ${after}` : `no ${name}`)).join(', ');
  const hasOtherChecks = fields.some(({ name, after }) => name === 'checks' && after !== '');
  const changed = conflicts.map((path) => path.join('.').replace(/^guard/, 'selfPreservation')).join(', ');
  const step = withOwner(
    call,
    { kind: 'service', name: `${namespace}/${service}` },
    {
      kind: 'settings',
      namespace,
      name: service,
      action: 'restore',
      fromVersion: version,
      summary: `restore the earlier settings${restored && `: ${restored}`}`,
      changedSince: changed ? `version ${version} has another value for ${changed}` : undefined,
      warnings: hasOtherChecks
        ? ['the undo is rejected if too few instances pass the earlier checks, unless it is forced']
        : [],
    },
  );
  const restore = undoing(call, entries, ({ author, comment }) => ({
    kind: 'putService',
    namespace,
    service,
    json,
    ifVersion: version,
    rollback: true,
    override,
    author,
    comment,
  }));
  return planOf(requiring(call, need.service('manage', namespace, service), step), async (label, requestId) => {
    // The instances may no longer pass the earlier checks.
    if (!force) await new Promise<void>((accepted) => tryChangedChecks(call, checks, settings, accepted));
    return restore(label, requestId);
  });
}
