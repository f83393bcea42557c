/** Renamed flags. Help shows only the new name, and the old name keeps working for existing scripts. */
import { type Command, Option } from 'commander';

export class RenamedOption extends Option {
  constructor(
    flags: string,
    readonly oldFlag: string,
    description: string,
  ) {
    super(flags, description);
  }

  /** Both flags store their value under the old flag's key, which `conflicts` must use too. */
  override attributeName(): string {
    return new Option(this.oldFlag).attributeName();
  }
}

/** Adds a hidden option for each old flag. It inherits the parser, choices and conflicts of the new option. */
export function addOldFlags(command: Command): void {
  for (const option of command.options.filter((each) => each instanceof RenamedOption)) {
    const flags = option.flags.replace(/^\S+/, option.oldFlag);
    command.addOption(Object.assign(Object.create(option), { flags, long: option.oldFlag, hidden: true }));
  }
}
