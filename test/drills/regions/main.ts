/** `npm run verify -- regions [--events A,B] [--without NAME,…]` */
import { parseArgs } from 'node:util';
import { spring } from '../../protocols/nacos/clients/toolchains.js';
import { nodeConsumers } from '../discovery/consumers.js';
import { envoy, libraryConsumer, springCloudAlibaba } from '../discovery/foreign-consumers.js';
import { eventNames } from '../event-names.js';
import { withoutNetwork } from '../without-network.js';
import { events } from './events.js';
import { runRegionsDrill } from './run.js';

const list = { type: 'string' } as const;
const { values } = parseArgs({ options: { events: list, without: list, installed: list } });
const without = values.without?.split(',') ?? [];
const names = eventNames(events, values.events);

if (values.installed === undefined && !without.includes(springCloudAlibaba.name)) await spring.build();
const libraries = await withoutNetwork(values.installed, without);
const consumers = [...nodeConsumers, envoy, springCloudAlibaba, ...Object.entries(libraries).map(libraryConsumer)];
const { table, problems } = await runRegionsDrill(
  consumers.filter(({ name, namespace }) => !without.includes(name) && !without.includes(namespace)),
  Object.entries(events).filter(([name]) => names.includes(name)),
);
console.log(`Failed/all requests, then the time from the fault to the last failure, or the longest drain:\n\n${table}`);
// An exception fails a whole column.
for (const problem of problems.slice(0, 30)) console.error(problem.slice(0, 500));
process.exit(problems.length > 0 ? 1 : 0);
