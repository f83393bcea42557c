/** `npm run verify -- outage [--events A,B] [--without NAME,…]` */
import { parseArgs } from 'node:util';
import { eventNames } from '../event-names.js';
import { withoutNetwork } from '../without-network.js';
import { outageConsumers } from './consumers.js';
import { events } from './events.js';
import { runOutageDrill } from './run.js';

const list = { type: 'string' } as const;
const { values } = parseArgs({ options: { events: list, without: list, installed: list } });
const without = values.without?.split(',') ?? [];
const names = eventNames(events, values.events);

const libraries = await withoutNetwork(values.installed, without);
const consumers = outageConsumers(libraries).filter(({ name }) => !without.includes(name));
const { table, problems } = await runOutageDrill(consumers, names);
console.log(`Failed/all requests:\n\n${table}`);
// An exception fails a whole column.
for (const problem of problems.slice(0, 10)) console.error(problem);
process.exit(problems.length > 0 ? 1 : 0);
