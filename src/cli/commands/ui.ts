import type { Command } from 'commander';
import { QuorateError } from '../../base/errors.js';
import { callCommand, callSettings, printResult, statusTimeoutOf } from '../../terminal/call.js';
import { lateAdvice, queryMembers } from '../../terminal/connect/member-views.js';
import { loggedIn } from '../../terminal/connect/one-login.js';
import { unreachable } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { consoleAddress } from '../console-address.js';
import { openBrowser } from '../open-browser.js';

export function uiCommand(terminal: Terminal): Command {
  return callCommand('ui', 'open the web console in a browser')
    .option('--no-open', 'print the URL without opening a browser')
    .addHelpText(
      'after',
      `
Uses the first member that responds. Set BROWSER to override the default browser.

Examples:
  quorate ui
  quorate ui --no-open --endpoints https://10.0.0.1:7101`,
    )
    .action(async ({ open }: { open: boolean }, self: Command) => {
      const { format, timeoutMs, ...servers } = callSettings(self, terminal);
      const asked = await queryMembers(await loggedIn(servers, timeoutMs), statusTimeoutOf(self), false);
      // Prefer a member that knows the leader. One that denies the status request also works, as the console has its
      // own login.
      const member =
        asked.find(({ status }) => status?.leaderId) ?? asked.find(({ status, denial }) => status || denial);
      const late = asked.find(({ isLate }) => isLate);
      if (!member && late)
        throw new QuorateError(
          'UNREACHABLE',
          `${late.address} accepts connections, but does not answer in time; ${lateAdvice}`,
        );
      if (!member) throw unreachable(asked[0]?.failure ?? '', servers.endpoints);
      const url = consoleAddress(member.address, servers.tls !== undefined);
      printResult(terminal, format, { url }, () => url);
      if (open && !(await openBrowser(url, terminal.environment)))
        terminal.writeError('could not start a browser: open this URL manually, or set BROWSER');
    });
}
