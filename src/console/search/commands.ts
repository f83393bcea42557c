/** The pages and actions that the search finds besides names. */
import type { Session } from '../../wire/http/access.js';
import { areasOf } from '../frame/areas.js';
import { overlay } from '../frame/keyboard.js';
import type { Found } from './found.js';

const maxCommands = 8;

/** Returns the commands in whose names each typed word starts a word. */
export function commandsFor(typed: string, session: Session): Found[] {
  const words = typed.toLowerCase().split(/\s+/).filter(Boolean);
  const matches = (name: string) => words.every((word) => ` ${name.toLowerCase()}`.includes(` ${word}`));
  // Some buttons act at once, so a stray Enter in the empty field must not press one.
  const actions = words.length > 0 ? [...onPage(), ...everywhere(session)] : [...everywhere(session), ...onPage()];
  const byName = new Map<string, Found>();
  for (const command of [...actions, ...pages(session)])
    if (matches(command.name) && !byName.has(command.name)) byName.set(command.name, command);
  return [...byName.values()].slice(0, maxCommands);
}

type Command = Found & { readonly name: string };

/**
 * Reads the buttons and tabs from the page, so that no view can forget to offer one. It leaves out those of lists and
 * forms, whose labels do not say what they apply to.
 */
function onPage(): Command[] {
  const buttons = document.querySelectorAll<HTMLElement>(
    'main :is(.tabs a, :is(.actions, .notice) > .button):not([aria-disabled], [aria-current], :is(li, tr, form) *)',
  );
  return [...buttons].map((button) => ({
    icon: 'turn',
    name: button.textContent?.trim() ?? '',
    what: 'on this page',
    run() {
      // A dialog returns the focus to where it was.
      button.focus();
      button.click();
    },
  }));
}

function everywhere({ may }: Session): Command[] {
  const writes = may.writeDocuments.length > 0;
  return (
    [
      [writes, 'edit', 'New document', 'new-document'],
      [writes, 'back', 'Roll back to a time', 'rollback'],
      [may.admin, 'freeze', 'Freeze a namespace', 'freeze'],
      [true, 'menu', 'Keyboard shortcuts', 'keyboard'],
    ] as const
  ).flatMap(([isAllowed, icon, name, dialog]) =>
    isAllowed ? { icon, name, what: 'action', run: () => overlay.set(dialog) } : [],
  );
}

function pages(session: Session): Command[] {
  const { admin } = session.may;
  const others = [
    ...(admin ? [['Roles', '/access?view=roles'] as const, ['Master keys', '/config?view=secrets'] as const] : []),
    ...(session.may.audit
      ? [['Audit log and users', '/access'] as const, ['Tokens', '/access?view=tokens'] as const]
      : []),
  ];
  return [
    ...areasOf(session).map(({ name: icon, text: name, path: to }) => ({ icon, name, what: 'page', to })),
    ...others.map(([name, to]) => ({ icon: 'access' as const, name, what: 'page', to })),
  ];
}
