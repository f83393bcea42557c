/**
 * Calls every method and route of every protocol anonymously, with too few permissions, with exactly enough, and with
 * permissions revoked mid-request. Rows take turns with a session, a JWT and a single sign-on; ALL_CREDENTIALS=1 sends
 * all three, as xDS always does, because it has too few rows for turns.
 */

import { afterEach, expect, it, vi } from 'vitest';
import { plainKinds } from '../../../../src/core/model/grant.js';
import { GrpcServer } from '../../../../src/net/grpc/server.js';
import { apolloPaths } from '../../../../src/protocols/apollo/apollo.js';
import { claimedPaths } from '../../../../src/protocols/apollo/paths.js';
import { Router } from '../../../../src/protocols/consul/router.js';
import { eurekaEndpoints } from '../../../../src/protocols/eureka/eureka.js';
import { HttpRouter } from '../../../../src/protocols/nacos/http-router.js';
import { streamPath, unaryPath } from '../../../../src/protocols/nacos/payload.js';
import { RpcRouter } from '../../../../src/protocols/nacos/rpc-router.js';
import { HttpServer } from '../../../../src/server/http/http-server.js';
import { until } from '../../../support/until.js';
import { allRows } from './all-rows.js';
import type { Exchange, Row } from './row.js';
import { newWorld } from './world.js';

let world: Awaited<ReturnType<typeof newWorld>>;
const exchanges: Exchange[] = [];
afterEach(async () => {
  vi.restoreAllMocks();
  for (const exchange of exchanges.splice(0)) exchange.cancel();
  await world.api.stop();
});

function send(row: Row, secret: string | undefined): Exchange {
  const exchange = row.send(world, secret);
  exchanges.push(exchange);
  return exchange;
}

const soon = <T>(what: string, probe: () => T | undefined | false) => until(what, probe, 60_000, 0);
const outcomeOf = (exchange: Exchange) => soon('the response arrives', () => exchange.outcome);

const widest = [
  'config write *',
  'service manage *',
  'key readwrite *',
  'node write web-*',
  ...plainKinds.filter((kind) => kind !== 'admin'),
];
const weaker: Readonly<Record<string, string>> = {
  'config write': 'config read *',
  'config approve': 'config override *',
  'config override': 'config write *',
  'service register': 'service read *',
  'service manage': 'service register *',
  'key read': 'key write *',
  'key write': 'key read *',
  'key readwrite': 'key read *',
};

/**
 * Returns the grants that come closest to `grant` without implying it: all other kinds, a weaker verb for all names,
 * and the same verb for a longer name.
 */
function allBut(grant: string, { lists }: Row): string[] {
  const [kind = '', verb, name] = grant.split(' ');
  const beside = name && !lists ? [`${kind} ${verb} ${name.replace('*', '')}x`] : [];
  return [...widest.filter((each) => !each.startsWith(kind)), weaker[`${kind} ${verb}`] ?? [], ...beside].flat();
}

async function expectDenied(what: string, outcome: () => Promise<string>): Promise<void> {
  const { machine, changes } = world.api.replica;
  const state = () => [machine.revision, machine.compactedRevision, machine.auth.revision, changes.length];
  const before = state();
  expect(await outcome(), what).toBe('denied');
  expect(state(), what).toEqual(before);
}

it('has a row for every method and route, and no extra rows', async () => {
  const methods = vi.spyOn(GrpcServer.prototype, 'register');
  const routes = vi.spyOn(HttpServer.prototype, 'route');
  const endpoints = vi.spyOn(Router.prototype, 'add');
  const nacosRpcs = vi.spyOn(RpcRouter.prototype, 'add');
  const nacosRoutes = vi.spyOn(HttpRouter.prototype, 'add');
  world = await newWorld(true);
  // These routes are registered lazily, on the first request.
  await fetch(`http://127.0.0.1:${world.api.server.port}/api/v1/session`);
  await fetch(`http://127.0.0.1:${world.api.server.port}/apollo/`);
  const served = [
    ...methods.mock.calls.map(([path]) => path).filter((path) => path !== unaryPath && path !== streamPath),
    ...nacosRpcs.mock.calls.flatMap(([some]) => some.map(({ request }) => `/nacos/${request}`)),
    ...nacosRoutes.mock.calls.flatMap(([some]) => some.map(([method, path]) => `${method} ${path}`)),
    ...apolloPaths.map((path) => `GET ${path}`),
    ...eurekaEndpoints.map(([method, path]) => `${method} ${path}`),
    ...routes.mock.calls.flatMap(([method, path]) =>
      ['/{path...}', '/v1/{path...}', '/eureka/{path...}', ...claimedPaths].includes(path) ? [] : `${method} ${path}`,
    ),
    ...endpoints.mock.calls.flatMap(([some]) =>
      Object.entries(some).flatMap(([path, handlers]) =>
        Object.keys(handlers).map((method) => `${method} /v1/${path}`),
      ),
    ),
  ];
  expect(new Set(allRows.map(({ route }) => route))).toEqual(new Set(served));
});

const cases = allRows.flatMap((row, at) =>
  (['session', 'JWT', 'single sign-on'] as const)
    .filter((_kind, turn) => process.env.ALL_CREDENTIALS || row.usesXds || at % 3 === turn)
    .map((kind) => [[row.route, row.variant].join(' ').trim(), String(row.needs), kind, row] as const),
);

it.each(cases)('%s needs %s, with a %s', async (_route, _needs, kind, row) => {
  world = await newWorld(row.usesXds);
  const { api, users } = world;
  const userWith = (...grants: string[]) => {
    const { name: role, secret } = users.with(...grants);
    if (kind === 'single sign-on') return { role, ...users.person(role) };
    return { role, name: role, secret: kind === 'JWT' ? users.jwt(role) : secret };
  };
  const allowed = row.fails ?? /^ok$/;
  if (row.needs === 'nothing') {
    expect(await outcomeOf(send(row, undefined))).toMatch(allowed);
    return;
  }
  const grants = row.needs === 'a name' ? [] : row.needs;

  await expectDenied('without a name', () => outcomeOf(send(row, undefined)));

  if (kind === 'JWT' && row.rejectsTokens) {
    const { secret } = userWith(...grants);
    await expectDenied('with a JWT', () => outcomeOf(send(row, secret)));
    return;
  }

  for (const grant of grants) {
    const { secret } = userWith(...grants.filter((other) => other !== grant), ...allBut(grant, row));
    await expectDenied(`without ${grant}`, () => outcomeOf(send(row, secret)));
  }

  // The request is admitted and then waits for a quorum, or its stream is open. Requests that need no quorum are sent
  // again.
  const revoked = userWith(...grants);
  api.replica.quorum = row.streams === true;
  const inFlight = send(row, revoked.secret);
  await soon('it waits', () => inFlight.outcome ?? (!row.streams && api.replica.waiting > 0));
  const { outcome: first } = inFlight;
  if (first !== undefined) expect(first, 'before the rights go').toMatch(allowed);
  inFlight.outcome = undefined;
  if (grants.length > 0) users.revoke(revoked.role, ...grants);
  else users.change({ action: 'deleteUser', user: revoked.name });
  api.replica.quorum = true;
  await expectDenied('revoked meanwhile', () =>
    outcomeOf(first === undefined || row.streams ? inFlight : send(row, revoked.secret)),
  );

  expect(await outcomeOf(send(row, userWith(...grants).secret)), 'with just enough').toMatch(allowed);
});
