import { expect, it, onTestFinished, vi } from 'vitest';
import { ChangeTracker } from '../../../../src/protocols/quorate/http/change-tracker.js';
import { IndexedService } from '../../../../src/server/registry/indexed-service.js';
import { ServiceIndex } from '../../../../src/server/registry/service-index.js';
import { maxUnparsed } from '../../../../src/server/registry/unparsed.js';
import { deregister, register } from '../../../support/registered.js';
import { until } from '../../../support/until.js';
import { compute, replica, withMember } from './member.js';

withMember();

async function open() {
  const catalog = new ServiceIndex(replica).use();
  const parsed = vi.spyOn(IndexedService.prototype, 'onChanged');
  onTestFinished(() => {
    parsed.mockRestore();
  });
  const caughtUp = () => until('it has caught up', () => catalog.revision === replica.machine.revision);
  register(replica);
  await caughtUp();
  const ports = () => [...catalog.service(compute).instances.values()].map(({ port }) => port);
  return { catalog, parsed, heard: caughtUp, ports };
}

it('parses an instance once, however often it changed since the last read', async () => {
  const { catalog, parsed, heard, ports } = await open();
  const last = 2 * maxUnparsed + 5;
  for (let port = 1; port <= last; port++) register(replica, { port });
  await heard();
  expect(ports()).toEqual([last]);
  expect(catalog.service(compute).revision).toBe(replica.machine.revision);
  expect(parsed).toHaveBeenCalledOnce();
});

it('bounds the number of unparsed instances without losing any', async () => {
  const { parsed, heard, ports } = await open();
  for (let port = 2; port <= 2 * maxUnparsed; port++) register(replica, { id: `i${port}`, port });
  await heard();
  expect(parsed).toHaveBeenCalledTimes(maxUnparsed);
  expect(new Set(ports()).size).toBe(2 * maxUnparsed);
});

it('does not resurrect an instance that was removed before it was read', async () => {
  const { catalog, heard, ports } = await open();
  register(replica, { id: 'i2', port: 2 });
  deregister(replica, 'i1');
  await heard();
  expect(ports()).toEqual([2]);
  register(replica, { id: 'i2', port: 3 });
  deregister(replica, 'i2');
  await heard();
  expect(catalog.services.size).toBe(0);
});

it('reports a changed service again after each take, with the revision of a removal', async () => {
  const touched = new ChangeTracker(replica.hub, replica.machine.revision, () => {});
  onTestFinished(() => touched.close());
  const taken = async () => {
    await until('it has caught up', () => touched.revision === replica.machine.revision);
    return [...touched.take().services];
  };
  for (const port of [1, 3]) {
    register(replica, { port });
    register(replica, { port: port + 1 });
    expect(await taken()).toEqual([['prod/compute', replica.machine.revision - 1]]);
  }
  register(replica, { port: 5 });
  deregister(replica);
  expect(await taken()).toEqual([['prod/compute', replica.machine.revision]]);
});
