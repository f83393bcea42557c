/**
 * The size of what users have to learn, and what every later version has to keep. A failure here is a question, not a
 * bug: could a better default, or an existing command, do the job? If not, change the number.
 */
import { expect, it } from 'vitest';
import { program } from '../src/cli/program.js';
import { tree } from '../src/cli/subcommands.js';
import { globalOptionsGroup } from '../src/terminal/call.js';
import { routeNames } from '../src/wire/http/routes.js';
import { documentedSettings } from '../tools/reference/settings.js';
import { FakeTerminal } from './cli/fake-terminal.js';

const root = await program(new FakeTerminal());

it('adds a command, flag, setting or route only by decision', () => {
  const commands = tree(root).slice(1);
  // Each command counts its own flags. Hidden ones are old names.
  const flags = commands
    .flatMap(({ options }) => options)
    .filter(({ hidden, helpGroupHeading }) => !hidden && helpGroupHeading !== globalOptionsGroup);
  const settings = documentedSettings().map(({ name }) => name);
  const counts = {
    topLevelCommands: root.commands.length,
    commands: commands.filter((each) => each.commands.length === 0).length,
    globalFlags: root.options.filter(({ helpGroupHeading }) => helpGroupHeading === globalOptionsGroup).length,
    flags: flags.length,
    settings: settings.filter((name) => !settings.some((each) => each.startsWith(`${name}.`))).length,
    routes: routeNames.length,
  };
  expect(counts, 'if the addition is needed, update the count in test/surface.test.ts').toEqual({
    topLevelCommands: 47,
    commands: 170,
    globalFlags: 12,
    flags: 766,
    settings: 96,
    routes: 125,
  });
});
