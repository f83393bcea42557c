import { Argument, type Command, Option } from 'commander';
import type { BegunRelease } from '../../../../client/index.js';
import { callCommand } from '../../../call.js';
import { CommandError, CommandExit } from '../../../exit-codes.js';
import { type DocumentName, documentName } from '../../../parse.js';
import { releaseLine, share, span } from '../../../release-text.js';
import { type Session, withClient } from '../../../session.js';
import { hint, type Terminal } from '../../../terminal.js';
import { addChangeOptions, type ChangeOptions, changeOptions } from '../change-options.js';
import { addContentOptions, type ContentOptions, givenContent } from '../content-options.js';
import { changeOf } from '../former-version.js';
import { checkForSpringDifferences } from '../layering.js';
import { addRolloutOptions, rolloutOptions, type StepOptions } from './rollout-options.js';

interface ReleaseOptions extends ContentOptions, StepOptions, ChangeOptions {
  readonly delete?: boolean;
  readonly follow?: boolean;
}

export function releaseCommand(terminal: Terminal): Command {
  const command = callCommand(
    'release',
    'give a change to some consumers first; it is taken back if they fail',
  ).addArgument(new Argument('<document>', 'namespace/key').argParser(documentName));
  addContentOptions(command).addOption(
    new Option('--delete', 'release its deletion').conflicts(['file', 'contentType']),
  );
  return addChangeOptions(addRolloutOptions(command))
    .option('--follow', 'wait for its end, and fail unless it is for all')
    .addHelpText(
      'after',
      `
After the last step it is for all. The content type stays as it was unless one is given.

--where and --service only narrow the choice: add --to 100% for all who match. "config propose --to" begins a release at a
time or after approval.

Examples:
  quorate config release prod/web/limits.json '{"limit": 5}'
  quorate config release prod/web/limits.json --file limits.json --to 2 --to 25% --for 10m --follow
  quorate config release prod/web/banner.txt --delete --to 100% --where zone=eu-1 --by-hand`,
    )
    .action(async (name: DocumentName, value: string | undefined, options: ReleaseOptions, self: Command) => {
      if (options.delete && value !== undefined)
        throw new CommandError('give either a value or --delete, not both', CommandExit.USAGE);
      const content = options.delete ? undefined : await givenContent(name, value, options, terminal);
      await withClient(self, terminal, async (session) => {
        const { config } = session.client;
        const change = { ...(await changeOf(config, name, content)), ifVersion: options.ifVersion };
        const said = await changeOptions(options, session.ownName);
        await checkForSpringDifferences([change], session);
        await tell(
          await config.releases.begin([change], { ...said, ...rolloutOptions(options) }),
          options,
          session,
          terminal,
        );
      });
    });
}

async function tell(
  { ended, ...begun }: BegunRelease,
  { follow }: ReleaseOptions,
  { answer, format }: Session,
  terminal: Terminal,
): Promise<void> {
  if (begun.silent.length > 0)
    terminal.complain(
      `warning: no answer from ${begun.silent.join(', ')}: more may get it, and meanwhile the guard acts only on refusals`,
    );
  if (begun.of === 0 && !format)
    hint(
      terminal,
      'no consumer fits: check the name, --where and --service; "quorate config put" publishes to all at once',
    );
  if (!follow || !format) answer(begun, () => planText(begun));
  if (!follow) return;
  const release = await ended();
  answer(release, () => releaseLine(release));
  if (release.state !== 'FOR_ALL') throw new CommandError(`release ${release.id} is not for all`);
}

function planText({
  id,
  namespace,
  versions: [first],
  steps,
  byHand,
  chosen,
  of,
}: Omit<BegunRelease, 'ended'>): string {
  const name = `${namespace}/${first?.key}`;
  const now = of > 0 ? `goes to ${chosen} of ${of} now` : 'waits for a consumer';
  const later = steps.map(({ forMs = 0 }, i) => {
    const next = steps[i + 1];
    return `${byHand ? 'then' : `${span(forMs)} later`} to ${next ? share(next) : 'all'}`;
  });
  const on = byHand ? `\nOn:   quorate config next ${name}` : '';
  return `release ${id}: version ${first?.version} ${[now, ...later].join(', ')}${on}\nBack: quorate config back ${name}`;
}
