import { expect, expectTypeOf, it } from 'vitest';
import { type ChangeKind, changeKinds } from '../../src/base/change-kinds.js';
import { kindLooks, lookOf } from '../../src/console/changes/looks.js';
import type { ChangeEntry } from '../../src/core/model/change-entry.js';

const look = (kind: string, action: string) => lookOf({ kind, action, fields: [] });

it('has an icon for each kind, and a color for each action that the cluster stores', () => {
  type Colored = { [Kind in ChangeKind]: keyof (typeof kindLooks)[Kind]['tones'] };
  type Missing<Entry> = Entry extends ChangeEntry ? Exclude<Entry['action'], Colored[Entry['kind']]> : never;
  expectTypeOf<Missing<ChangeEntry>>().toBeNever();
  expect(new Set(changeKinds.map((kind) => kindLooks[kind].icon)).size).toBe(changeKinds.length);
});

it('marks deletions, DOWN and revoked grants as losses', () => {
  expect(look('document', 'published')).toEqual({ icon: 'config', tone: 'info' });
  expect(look('document', 'deleted')).toEqual({ icon: 'trash', tone: 'bad' });
  expect([look('override', 'set').tone, look('override', 'cleared').tone]).toEqual(['bad', 'ok']);
  const grants = (before: string, after: string) =>
    lookOf({ kind: 'access', action: 'changed', fields: [{ name: 'grants', before, after }] }).tone;
  expect([grants('admin', ''), grants('', 'admin')]).toEqual(['bad', 'info']);
});

it('is neutral about the kinds and actions of a newer member', () => {
  expect(look('tenant', 'moved')).toEqual({ icon: 'edit', tone: 'rest' });
  expect(look('outage', 'flapping').tone).toBe('rest');
});
