import type { ComponentChildren } from 'preact';
import { Button } from './button.js';
import { Command } from './command.js';

/** The placeholder for an empty list: a short message and, optionally, a command that creates the first item. */
export function Empty({ command, children }: { command?: readonly string[] | undefined; children: ComponentChildren }) {
  return (
    <div class="empty">
      <p>{children}</p>
      {command && <Command words={command} />}
    </div>
  );
}

/** @param props.what A singular noun, such as "instance". */
export function NoMatch({ what, onClear }: { what: string; onClear: () => void }) {
  return (
    <div class="empty actions">
      <p>No {what} matches</p>
      <Button onClick={onClear}>Clear filter</Button>
    </div>
  );
}
