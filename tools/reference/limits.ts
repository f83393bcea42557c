/** The limits reference: limits.template.md, with the values from the code. */
import { KiB, MiB } from '../../src/base/limits/units.js';
import { limits } from '../../src/base/limits.js';
import { type BudgetName, planMemory } from '../../src/base/memory/budgets.js';
import { callerLimits } from '../../src/base/quotas/caller-limits.js';
import { heapLimitFor, heapPerMember, quotaOf } from '../../src/base/system/memory.js';
import { page, read, table } from './markdown.js';

const source = 'tools/reference/limits.template.md';

const memorySizes = [256 * MiB, 512 * MiB, 1_024 * MiB, 2_048 * MiB];

const budgets: Partial<Record<BudgetName, readonly [item: string, whenExceeded: string]>> = {
  requestBufferBytes: ['Partly received requests: `limits.requestBuffers`', '`OVERLOADED`'],
  responseBufferBytes: ['Unread responses, and unread stream messages: `limits.responseBuffers` each', '`OVERLOADED`'],
  watchMemoryBytes: ['Watches and open requests: `limits.watchMemory`', '`OVERLOADED`'],
  pendingBytes: ['Queued writes', '`OVERLOADED`'],
  queueBytes: ['Queued writes of one connection', '`OVERLOADED`'],
  contentWaitingBytes: ['Documents that wait for validation', '`OVERLOADED`'],
  etcdResponseBytes: ['One response of the etcd API', '`ANSWER_TOO_LARGE`'],
  gatewayResponseBytes: ["One response of etcd's JSON gateway: `limits.gatewayResponse`", '`ANSWER_TOO_LARGE`'],
  consulTxnResultBytes: ['Values that one Consul transaction reads', 'HTTP 413'],
  pollerBytes: ['Polling consumers, at about 2 KiB each', 'They are served, but not listed'],
  auditBufferBytes: ['Audit entries that wait for the disk', 'The log records a gap'],
  delayedRejectionBytes: ['[Delayed quota rejections](quotas.md#repeated-rejections)', 'They are sent at once'],
  valueCacheBytes: ['Value cache', 'Reads are slower'],
};

export function limitsReference(): string {
  const values: Readonly<Record<string, unknown>> = { ...callerLimits(), ...limits };
  const text = read(source).replace(/\{(\w+)\}/g, (_, name: string) => {
    if (name === 'budgets') return budgetTable();
    const value = values[name];
    if (typeof value !== 'number') throw new Error(`${source}: there is no limit named ${name}`);
    if (name in budgets) throw new Error(`${source}: ${name} depends on the member's memory, so it has no one value`);
    return format(name, value);
  });
  return page('Limits', `${source} and src/base/limits`, [text.trim()]);
}

function budgetTable(): string {
  const members = memorySizes.map((hostBytes) => {
    const heapBytes = heapLimitFor(heapPerMember(1, hostBytes));
    return { quotaBytes: quotaOf(heapBytes), ...planMemory({ hostBytes, heapBytes }).normal };
  });
  const sizes = (name: BudgetName | 'quotaBytes') => members.map((member) => `${Math.round(member[name] / MiB)}`);
  return table(
    ['Budget', ...memorySizes.map((bytes) => format('Bytes', bytes)), 'When exceeded'],
    [
      ['[Memory quota](memory-and-disk.md#memory-quota): `quota`', ...sizes('quotaBytes'), '`NO_SPACE` for new data'],
      ...Object.entries(budgets).map(([name, [item, effect]]) => [item, ...sizes(name as BudgetName), effect]),
    ],
  );
}

const byteUnits = { GiB: 1_024 * MiB, MiB, KiB, bytes: 1 };
const timeUnits = { days: 86_400_000, h: 3_600_000, minutes: 60_000, s: 1_000 };

/** The end of a limit's name gives its unit. */
function format(name: string, value: number): string {
  const withUnit = ([unit, size]: readonly [string, number]) => `${(value / size).toLocaleString('en')} ${unit}`;
  if (name.endsWith('Bytes'))
    return withUnit(
      Object.entries(byteUnits).find(([, size]) => value >= size && value % (size / 2) === 0) ?? ['bytes', 1],
    );
  if (name.endsWith('Ms'))
    return withUnit(Object.entries(timeUnits).find(([, size]) => value > size && value % size === 0) ?? ['s', 1_000]);
  return value.toLocaleString('en');
}
