import { Argument, type Command, Option } from 'commander';
import type { BegunRelease, Release, ReleasePreview } from '../../../../client/index.js';
import { callCommand } from '../../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../../terminal/exit-codes.js';
import { formatSpan, formatStepTarget, releaseLine } from '../../../../terminal/output/release-text.js';
import { counted } from '../../../../terminal/output/table.js';
import { type DocumentName, documentName } from '../../../../terminal/parse.js';
import { type Session, withClient } from '../../../../terminal/session.js';
import { hint, type Terminal } from '../../../../terminal/terminal.js';
import { type ConfirmOptions, Risks, yesOption } from '../../../risks.js';
import { addChangeOptions, type ChangeOptions, changeOptions, commitFor } from '../change-options.js';
import { addContentOptions, type ContentOptions, changeOf, givenContent } from '../content-options.js';
import { checkForMergeWarnings } from '../layering.js';
import { checkTemporary, keepTemporaryOption, type TemporaryOptions } from '../proposals/keep-temporary.js';
import { previewText, warningsOf } from './preview.js';
import { addRolloutOptions, rethrowWithFlagNames, rolloutOptions, type StepOptions } from './rollout-options.js';

interface ReleaseOptions extends ContentOptions, StepOptions, ChangeOptions, ConfirmOptions, TemporaryOptions {
  readonly delete?: boolean;
  readonly follow?: boolean;
}

export function releaseCommand(terminal: Terminal): Command {
  const command = callCommand(
    'release',
    'start a canary release: roll out a change in steps, with automatic rollback if consumers fail',
  ).addArgument(new Argument('<document>', 'document name (namespace/key)').argParser(documentName));
  addContentOptions(command).addOption(
    new Option('--delete', 'release the deletion of the document').conflicts(['file', 'contentType']),
  );
  return addChangeOptions(addRolloutOptions(command))
    .option('--follow', 'wait until the release ends, and fail unless it is promoted')
    .option('--dry-run', 'list the consumers that each step would reach, without releasing anything')
    .addOption(keepTemporaryOption())
    .addOption(yesOption())
    .addHelpText(
      'after',
      `
After the last step, the release is promoted to the stable version. The content type is unchanged unless you
specify one. A release policy ("config policy list") can replace the default steps, and add conditions and bake time.
--where and --service only narrow the audience: add --to 100% to reach all matching consumers. To start a
release at a scheduled time or after approval, use "config propose --to".

Examples:
  quorate config release prod/web/limits.json '{"limit": 5}'
  quorate config release prod/web/limits.json --file limits.json --to 2 --to 25% --for 10m --follow
  quorate config release prod/web/limits.json --file limits.json --to 1 --by zone --dry-run
  quorate config release prod/web/banner.txt --delete --to 100% --where zone=eu-1 --manual`,
    )
    .action(async (name: DocumentName, value: string | undefined, options: ReleaseOptions, self: Command) => {
      if (options.delete && value !== undefined)
        throw new CommandError('specify either a value or --delete, not both', CommandExit.USAGE);
      const content = options.delete ? undefined : await givenContent(name, value, options, terminal);
      const commit = await commitFor(options.file, options, terminal);
      await withClient(self, terminal, async (session) => {
        const { config } = session.client;
        await checkTemporary(session, [name], options);
        const risks = new Risks(session, terminal);
        const change = { ...(await changeOf(config, name, content, terminal, risks)), ifVersion: options.ifVersion };
        if (content) await risks.checkDocument(name);
        await risks.confirm('Release it anyway?', options);
        const releaseOptions = {
          ...(await changeOptions(options, session.currentUser)),
          ...rolloutOptions(options),
          commit,
        };
        await checkForMergeWarnings([change], session);
        const preview = await config.releases.preview([change], releaseOptions);
        for (const warning of warningsOf(preview, options)) terminal.writeError(warning);
        if (options.dryRun) printPreview(preview, session, terminal);
        else await reportRelease(await config.releases.begin([change], releaseOptions), options, session, terminal);
      }).catch(rethrowWithFlagNames);
    });
}

function printPreview(preview: ReleasePreview, session: Session, terminal: Terminal): void {
  warnAboutAudience(preview.silent, (preview.steps[0]?.of ?? 0) + preview.withheld, session, terminal);
  session.printResult(preview, () => previewText(preview));
}

function warnAboutAudience(
  unreachable: readonly string[],
  audience: number,
  { format }: Session,
  terminal: Terminal,
): void {
  if (unreachable.length > 0)
    terminal.writeError(
      `warning: no response from ${unreachable.join(', ')}: the release may reach more consumers, and until then canary analysis acts only on rejections`,
    );
  if (audience === 0 && !format)
    hint(
      terminal,
      'no consumer matches: check the document name, --where, --service and --by; "quorate config put" publishes to all consumers at once',
    );
}

export async function reportRelease(
  { ended: _, ...begun }: BegunRelease,
  { follow }: Pick<ReleaseOptions, 'follow'>,
  session: Session,
  terminal: Terminal,
): Promise<void> {
  const { printResult, format } = session;
  warnAboutAudience(begun.silent, begun.of, session, terminal);
  if (!follow || !format) printResult(begun, () => planText(begun));
  if (!follow) return;
  let wasHeld = false;
  const onPoll = (current: Release): void => {
    const isHeld = Boolean(current.suspended || current.awaitsApproval);
    const isNews = isHeld !== wasHeld && (isHeld || current.state === 'RUNNING');
    if (isNews && !format) printResult(current, () => releaseLine(current));
    wasHeld = isHeld;
  };
  const release = await session.client.config.releases.ended(begun, { onPoll });
  printResult(release, () => releaseLine(release));
  const outlook = release.state === 'WAITING' ? ' yet: it is paused until "quorate config resume"' : '';
  if (release.state !== 'FOR_ALL') throw new CommandError(`release ${release.id} was not promoted${outlook}`);
}

function planText({
  id,
  namespace,
  versions: [first, ...others],
  steps,
  byHand,
  chosen,
  of,
}: Omit<BegunRelease, 'ended'>): string {
  const name = `${namespace}/${first?.key}`;
  const subject = `${name} version ${first?.version}${others.length > 0 ? ` and ${counted(others.length, 'other document')}` : ''}`;
  const lines = steps.map((step, i) => {
    const audience = of > 0 ? ` (now on ${chosen} of ${counted(of, 'consumer')})` : ' (waiting for a consumer)';
    const duration = byHand ? 'until you advance it' : `for ${formatSpan(step.forMs ?? 0)}`;
    const approval = step.approval && !byHand ? ', then wait for approval' : '';
    return `  step ${i + 1}: ${formatStepTarget(step)} ${duration}${approval}${i === 0 ? audience : ''}`;
  });
  const advanceHint =
    byHand || steps.some(({ approval }) => approval) ? `\nAdvance: quorate config advance ${name}` : '';
  const promoteHint = of === 0 ? `\nPromote: quorate config promote ${name}` : '';
  return `release ${id} started: ${subject}\n${lines.join('\n')}\n  then promoted to the stable version${advanceHint}${promoteHint}\nAbort:   quorate config abort ${name}`;
}
