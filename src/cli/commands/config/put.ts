import { Argument, type Command } from 'commander';
import { callCommand } from '../../../terminal/call.js';
import { type DocumentName, documentName } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import { hint, type Terminal } from '../../../terminal/terminal.js';
import { type ConfirmOptions, Risks, yesOption } from '../../risks.js';
import { reportAdoption, waitOption } from './adoption-text.js';
import { addChangeOptions, type ChangeOptions, changeOptions, commitFor } from './change-options.js';
import { addContentOptions, type ContentOptions, checkedChange, givenContent } from './content-options.js';
import { stableVersion } from './former-version.js';
import { mergedText, printMergeWarnings } from './layering.js';
import { checkTemporary } from './proposals/keep-temporary.js';
import { addProposingOptions, isProposal, type ProposalOptions, propose } from './proposals/proposal-options.js';

interface PutOptions extends ContentOptions, ChangeOptions, ProposalOptions, ConfirmOptions {}

export function putCommand(terminal: Terminal): Command {
  const command = callCommand('put', 'create or update a document').addArgument(
    new Argument('<document>', 'document name (namespace/key)').argParser(documentName),
  );
  return addProposingOptions(addChangeOptions(addContentOptions(command)))
    .addOption(waitOption())
    .addOption(yesOption())
    .addHelpText(
      'after',
      `
The value is stored byte for byte, except that text with a byte order mark is converted to UTF-8. The exit code
is 4 if JSON, YAML, TOML, XML, properties or an env file do not parse or are not UTF-8, unless the stable version
has the same defect. An empty file or pipe never replaces a value or makes a secret. --unchecked turns all this off.
Put a value that starts with a dash after --: quorate config put prod/flags -- -v

Examples:
  quorate config put prod/db/url postgres://db.internal/app
  quorate config put prod/app.json --file app.json --comment "raise limits"
  quorate config put prod/app.properties --file app.properties --encoding gbk
  jq .limits app.json | quorate config put prod/limits -
  quorate config put prod/db/password --secret
  quorate config put prod/web/log-level debug --until +30m
  quorate config put prod/lock me --if-version 0`,
    )
    .action(async (name: DocumentName, value: string | undefined, flags: PutOptions, self: Command) => {
      const given = await givenContent(name, value, flags, terminal);
      const options = { ...flags, commit: await commitFor(flags.file, flags, terminal) };
      await withClient(self, terminal, async (session) => {
        const { client, format, currentUser, printResult } = session;
        await checkTemporary(session, [name], options);
        const risks = new Risks(session, terminal);
        const stable = await stableVersion(client.config, name);
        const change = await checkedChange(client.config, name, given, stable, terminal, risks);
        await risks.confirm(`${isProposal(options) ? 'Propose' : 'Publish'} it anyway?`, options);
        if (isProposal(options)) return propose(session, [change], options);
        const { put, ...content } = change;
        const published = await client.config.put(name, put, {
          ...(await changeOptions(options, currentUser)),
          ...content,
        });
        printResult(
          { ...name, ...published },
          () => `${name.namespace}/${name.key}: version ${published.version}${mergedText(name, published.merged)}`,
        );
        printMergeWarnings(published.merged, terminal);
        if (options.secret && stable && !stable.secret)
          terminal.writeError(
            `warning: older versions remain in plain text: "quorate config redact ${stable.name} --version ${stable.version}" erases the previous one`,
          );
        reportAdoption(published.uptake, format, terminal);
        if (!stable && !format)
          hint(
            terminal,
            `"quorate config watch ${name.namespace}" streams changes; "quorate help config watch" shows how to watch from code`,
          );
      });
    });
}
