import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { canonical } from './compare/canonical.js';
import { differences, explanation } from './compare/differences.js';
import type { HttpResponse } from './compare/http.js';
import { ResponseMemory } from './compare/memory.js';
import { randomRounds } from './compare/random/rounds.js';
import { parseCall, parseScript } from './compare/script.js';

function json(value: string, headers = {}): HttpResponse {
  return { status: 200, headers: { 'content-type': 'application/json', ...headers }, body: value, tookMs: 1 };
}

/** Canonicalizes the responses in order and returns the lines of the last one. */
function lines(path: string, ...responses: HttpResponse[]) {
  const memory = new ResponseMemory([]);
  const all = responses.map((response, i) => {
    memory.begin(i);
    return canonical(response, path, memory);
  });
  return all.at(-1) ?? new Map();
}

const pair = (key: string, index: number, flags = '0') =>
  json(`[{"Key":"${key}","Flags":${flags},"Value":"eA==","CreateIndex":${index},"ModifyIndex":${index}}]`);

describe('responses of two servers', () => {
  test('are equal when only IDs and indexes differ', () => {
    const session = (id: string, index: number) =>
      json(`[{"ID":"${id}","LockDelay":0,"CreateIndex":${index},"ModifyIndex":${index}}]`, { 'x-consul-index': index });
    const first = lines('/v1/session/list', session('11111111-1111-1111-1111-111111111111', 7));
    const second = lines('/v1/session/list', session('22222222-2222-2222-2222-222222222222', 90));
    expect(differences(first, second)).toEqual([]);
  });

  test('differ when only one server has written again', () => {
    const unchanged = lines('/v1/kv/a', pair('a', 7), pair('a', 7));
    const written = lines('/v1/kv/a', pair('a', 7), pair('a', 8));
    expect(differences(unchanged, written)).toEqual([
      'body[0].CreateIndex: as before | higher',
      'body[0].ModifyIndex: as before | higher',
    ]);
  });

  test('differ in the last digit of 64-bit flags', () => {
    const first = lines('/v1/kv/a', pair('a', 7, '18446744073709551615'));
    const second = lines('/v1/kv/a', pair('a', 7, '18446744073709551614'));
    expect(differences(first, second)).toEqual(['body[0].Flags: 18446744073709551615 | 18446744073709551614']);
  });

  test('differ in an empty list, not in an empty object or null', () => {
    const first = lines('/v1/agent/services', json('{"a":{"Tags":[],"Meta":{},"Port":0}}'));
    expect(differences(first, lines('/v1/agent/services', json('{"a":{"Tags":[],"Meta":null,"Port":0}}')))).toEqual([]);
    expect(differences(first, lines('/v1/agent/services', json('{"a":{"Meta":{},"Port":0}}')))).toEqual([
      'body.a.Tags: [] | missing',
    ]);
  });

  test('differ in error texts that clients match on, but not in other wording', () => {
    const rejected = (body: string): HttpResponse => ({ status: 500, headers: {}, body, tookMs: 1 });
    const differ = (one: string, other: string) =>
      differences(lines('/v1/kv/a', rejected(one)), lines('/v1/kv/a', rejected(other))).length > 0;
    expect(differ('raft apply failed: invalid session "x"', 'invalid session "x"')).toBe(false);
    expect(differ('invalid session "x"', 'no such session')).toBe(true);
    expect(differ('strconv.ParseUint: …', 'flags must be a number')).toBe(false);
  });
});

test('a script line specifies a request and what to capture from its response', () => {
  expect(parseCall('slow: s = ID of (X-A: b c) PUT /v1/session/create?x {"Name": "a b"}')).toMatchObject({
    slow: true,
    captures: { name: 's', field: 'ID' },
    headers: { 'X-A': 'b c' },
    method: 'PUT',
    path: '/v1/session/create?x',
    body: '{"Name": "a b"}',
  });
  expect(parseCall('until "passing": GET /v1/agent/checks').mode).toEqual({ kind: 'until', text: 'passing' });
  expect(parseCall('slow: answer w')).toMatchObject({ slow: true, mode: { kind: 'answer', name: 'w' } });
  expect(() => parseCall('GET somewhere')).toThrow('invalid call');
});

test('a line can name its host and its caller', () => {
  expect(parseCall('GET /v1/agent/self')).toMatchObject({ host: 'a', caller: 'admin' });
  expect(parseCall('on b: as narrow: GET /v1/agent/self')).toMatchObject({ host: 'b', caller: 'narrow' });
  expect(() => parseCall('on c: GET /v1/agent/self')).toThrow('"c" is not one of a, b');
});

test('every script parses, and those for one host use no other', () => {
  const directory = new URL('compare/calls/', import.meta.url);
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.txt'));
  const withSecondHost = files.filter((file) =>
    parseScript(readFileSync(new URL(file, directory), 'utf8')).some(({ host }) => host === 'b'),
  );
  expect(new Set(withSecondHost.map((file) => file.split('/')[0]))).toEqual(new Set(['two-hosts', 'acl']));
});

describe('random rounds', () => {
  const world = { hosts: 2, acl: true } as const;

  test('can be replayed alone from their seed', () => {
    const third = [...randomRounds(7, 400, world)][2];
    expect([...randomRounds(third?.seed ?? 0, third?.calls.length ?? 0, world)]).toEqual([third]);
  });

  test('register services with every kind of token, and the same ID from both hosts', () => {
    const calls = [...randomRounds(1, 4_000, world)].flatMap((round) => round.calls);
    const registrations = calls.filter(({ path }) => path.includes('service/register'));
    expect(new Set(registrations.map(({ host, caller }) => `${host} ${caller}`)).size).toBe(8);
    expect(new Set(registrations.filter(({ body }) => body.includes('"i1"')).map(({ host }) => host)).size).toBe(2);
  });
});

test('no expected difference excuses a lost write or a granted permission', () => {
  const excused = [
    ['on a: PUT /v1/agent/service/deregister/i1', 'status: 404 | 200'],
    ['on a: as narrow: PUT /v1/kv/r/b x', 'status: 403 | 200'],
    ['on a: as narrow: GET /v1/health/service/api', 'body[0].Service.ID: missing | "i2"'],
    ['GET /v1/health/service/web', 'body[0].Checks[1].Status: "critical" | "passing"'],
    ['GET /v1/kv/r/a', 'body[0].ModifyIndex: higher | as before'],
  ].filter(([call = '', line = '']) => explanation(call, line, { consul: '[]', quorate: '[]' }));
  expect(excused).toEqual([]);
});

test.each([
  { service: 'web', denial: "'service:write'", isExcused: true },
  { service: 'api', denial: "'service:write'", isExcused: false },
  { service: 'web', denial: `'node:write' on "r-node"`, isExcused: false },
])('a txn that writes a check of $service, where Consul misses $denial', ({ service, denial, isExcused }) => {
  const call = 'as narrow: PUT /v1/txn [{"Check":{"Verb":"set","Check":{"CheckID":"c1","ServiceID":"i1"}}}]';
  const consul = JSON.stringify({ Errors: [{ What: `Permission denied: token lacks permission ${denial}` }] });
  const quorate = JSON.stringify({ Results: [{ Check: { ServiceName: service } }] });
  expect(explanation(call, 'status: 409 | 200', { consul, quorate }) !== undefined).toBe(isExcused);
});

test.each([
  [{ KV: { Key: 'r/ab' } }, true],
  [{ KV: { Key: 'r/b' } }, false],
  [{ Service: { Service: 'web' } }, true],
  [{ Service: { Service: 'api' } }, false],
  [{ Check: { ServiceName: 'api' } }, false],
])('a txn that deletes a missing service and returns %j is excused: %s', (result, isExcused) => {
  const call = 'as narrow: PUT /v1/txn [{"Service":{"Verb":"delete","Node":"r-node"}},…]';
  const consul = JSON.stringify({ Errors: [{ What: 'Permission denied' }] });
  const quorate = JSON.stringify({ Results: [result] });
  expect(explanation(call, 'status: 409 | 200', { consul, quorate }) !== undefined).toBe(isExcused);
});
