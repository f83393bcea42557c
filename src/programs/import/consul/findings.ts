/** The results of an import that the operator has to read, grouped by reason. */
import { escapeControls } from '../../../terminal/output/table.js';

const maxNamesShown = 20;

export interface Finding {
  readonly reason: string;
  readonly names: readonly string[];
}

export class Findings {
  private readonly byReason = new Map<string, string[]>();
  count = 0;

  add(reason: string, name: string): void {
    const names = this.byReason.get(reason) ?? [];
    this.byReason.set(reason, names);
    names.push(name);
    this.count++;
  }

  list(): readonly Finding[] {
    return [...this.byReason].map(([reason, names]) => ({ reason, names }));
  }

  lines(label: string): readonly string[] {
    return this.list().map(({ reason, names }) => {
      const shown = names.slice(0, maxNamesShown).map((name) => JSON.stringify(name));
      const more = names.length > shown.length ? ', … (--json lists all)' : '';
      return escapeControls(`${label}: ${reason} (${names.length}): ${shown.join(', ')}${more}`);
    });
  }
}

/** The result of comparing the cluster with the source. */
export class SourceComparison {
  keys = 0;
  nodes = 0;
  services = 0;
  /** Reasons why the import may not have seen all of the source's data. */
  readonly incomplete = new Set<string>();
  readonly differences = new Findings();
  /** Entries of the cluster that the import does not manage. They are not differences. */
  readonly leftAlone = new Findings();
  /** Features of Consul that have no counterpart in the cluster. They are not differences. */
  readonly notImported = new Findings();
  /** Receives the entries that the source lacks and that an import may have left in the cluster. */
  readonly extra: Findings;

  constructor(keepExtra: boolean) {
    this.extra = keepExtra ? this.leftAlone : this.differences;
  }
}

export interface Copied {
  puts: number;
  deletes: number;
}
