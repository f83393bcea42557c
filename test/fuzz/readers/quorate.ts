/** Reads everything that the console can show, and the same services through the native API and DNS. */
import type { ZodType } from 'zod';
import { present } from '../../../src/base/assert.js';
import { type Input, type Output, type Route, type RouteName, routes } from '../../../src/wire/http/routes.js';
import { requestOf } from '../../support/http-request.js';
import { inParallel, isAddressable, parseReply, type Reader } from './reader.js';

type ReadName = Extract<RouteName, `GET ${string}`>;

export async function readQuorate(reader: Reader): Promise<void> {
  const get = async <Name extends ReadName>(name: Name, input: Input<Name>) => {
    const { url } = requestOf(name, input);
    const { output }: Route = routes[name];
    return parseReply(url, await reader.get(url), output as ZodType<Output<Name>>);
  };
  const pages = async <Page extends { nextPageToken?: string | undefined }>(
    read: (pageToken: string | undefined) => Promise<Page | undefined>,
  ) => {
    const all: Page[] = [];
    for (let page = await read(undefined); page; page = page.nextPageToken ? await read(page.nextPageToken) : undefined)
      all.push(page);
    return all;
  };
  const { address, client } = present(reader.link.dns, 'members answer DNS');

  for (const name of [
    'GET /changes',
    'GET /change-log',
    'GET /conditions',
    'GET /degradations',
    'GET /hosts',
    'GET /releases',
    'GET /secrets',
    'GET /subscribers/services',
  ] as const)
    await get(name, {});
  await get('GET /search', { q: 'a' });
  await get('GET /audit', { limit: 1_000 });
  await pages((pageToken) => get('GET /keys', { limit: 1_000, pageToken }));
  await pages((pageToken) => get('GET /users', { pageToken }));
  await pages((pageToken) => get('GET /roles', { pageToken }));
  await pages((pageToken) => get('GET /proposals', { all: true, limit: 1_000, pageToken }));

  const { services = [] } = (await get('GET /services', {})) ?? {};
  await inParallel(services, async ({ namespace, service }) => {
    await reader.call('quorate.v1.RegistryService/ListInstances', { namespace, service });
    await get('GET /services/{namespace}/{service}/trend', { namespace, service });
    const name = `${service}.${namespace}.service.quorate`;
    if (/^(?:[\w-]{1,63}\.)+quorate$/.test(name) && name.length <= 253) await client.ask(address, 'udp', name, 'SRV');
    const { instances = [] } =
      (await get('GET /services/{namespace}/{service}/instances', { namespace, service })) ?? {};
    for (const { id } of instances.filter((instance) => isAddressable(instance.id)))
      await get('GET /services/{namespace}/{service}/instances/{id}', { namespace, service, id });
  });

  const listed = await pages((pageToken) => get('GET /documents', { limit: 1_000, pageToken }));
  const documents = listed.flatMap((page) => page.documents).filter(({ key }) => isAddressable(key));
  await inParallel(documents, async ({ namespace, key }) => {
    await get('GET /documents/{namespace}/{key...}', { namespace, key, reveal: true });
    await get('GET /history/{namespace}/{key...}', { namespace, key });
  });
  const { namespaces = [] } = (await get('GET /namespaces', {})) ?? {};
  const configured = namespaces.filter(({ documents }) => documents > 0);
  await inParallel(configured, ({ name: namespace }) => reader.call('quorate.v1.ConfigService/List', { namespace }));
}
