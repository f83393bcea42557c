/** `npm run verify -- lasting-faults [--events A,B] [--without NAME,…] [--leader] [--last-release]` */
import { parseArgs } from 'node:util';
import { eventNames } from '../event-names.js';
import { isolated } from '../without-network.js';
import { events } from './events.js';
import { install } from './install.js';
import { readersOf } from './readers.js';
import { runLastingFaults } from './run.js';

const text = { type: 'string' } as const;
const flag = { type: 'boolean', default: false } as const;
const { values } = parseArgs({
  options: { events: text, without: text, leader: flag, 'last-release': flag, installed: text },
});
const without = values.without?.split(',') ?? [];
const names = eventNames(events, values.events);

const installed = await isolated(
  values.installed,
  (directory) => install(directory, values['last-release'], without),
  // A private mount namespace gives only the drill these host names.
  ({ hostsFile }) => [
    'unshare',
    '--net',
    '--mount',
    'sh',
    '-c',
    'mount --bind "$0" /etc/hosts && exec "$@"',
    hostsFile,
  ],
);
const readers = readersOf(installed).filter(({ name }) => !without.includes(name));
const { table, problems } = await runLastingFaults(installed, readers, names, values.leader ? 'n3' : 'n1');
console.log(`Longest delay during the fault/time to recover after it, in seconds:\n\n${table}`);
// An exception fails a whole column.
for (const problem of problems.slice(0, 3)) console.error(problem);
process.exit(problems.length > 0 ? 1 : 0);
