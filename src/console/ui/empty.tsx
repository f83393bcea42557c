import type { ComponentChildren } from 'preact';
import { Button } from './button.js';
import { Command } from './command.js';
import { Icon, type IconName } from './icon.js';

interface Props {
  readonly icon?: IconName;
  readonly title?: string;
  /** Creates the first item. It must work unedited on an empty cluster. */
  readonly command?: readonly string[] | undefined;
  /** The command's standard input. */
  readonly input?: string;
  readonly children: ComponentChildren;
}

/** The placeholder for an empty list, which explains the items that belong there. */
export function Empty({ icon, title, command, input, children }: Props) {
  return (
    <div class="empty card">
      {icon && (
        <span class="tile ok">
          <Icon name={icon} />
        </span>
      )}
      {title && <h2>{title}</h2>}
      <p>{children}</p>
      {command && <Command words={command} input={input} />}
    </div>
  );
}

/** @param props.what A singular noun, such as "instance". */
export function NoMatch({ what, onClear }: { what: string; onClear: () => void }) {
  return (
    <div class="empty card">
      <p>No {what} matches</p>
      <Button onClick={onClear}>Clear filter</Button>
    </div>
  );
}
