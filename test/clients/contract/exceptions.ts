/** Where a library departs from the contract. docs/reference/libraries.md has the same list, and says how. */
import type { LibraryName } from './libraries.js';

/** A library, or one of its servers or callers. */
type Subject = LibraryName | `${LibraryName} (${string})`;

export const exceptions = {
  'Uses gRPC': ['TypeScript'],
  'No built-in server': ['TypeScript'],
  'Explicit instance': ['TypeScript'],
  'Explicit drain': ['TypeScript'],
  'Replacement is final': ['TypeScript'],
  'Ejection backs off': ['TypeScript'],
  'No service limit': ['TypeScript'],
  'No default consumer': ['TypeScript'],
  'Fails fast at startup': ['TypeScript'],
  'Synchronous listeners': ['TypeScript'],
  'Cannot see handlers return': ['TypeScript', 'Java (grpc-java)'],
  'Parses bytes': ['Python', 'Go'],
  'Explicit zone': ['Go'],
  'Zero is unset': ['Go'],
  'Dual-stack wildcard': ['Go', 'Java'],
  'Cannot see disconnects': ['Java', 'Python (hidden socket)'],
  'Cannot see cancellations': ['Python (grpc.aio with threads)'],
  'Cannot see uploads': ['Java (grpc-java)', 'Python (grpcio)', 'Python (grpc.aio with threads)'],
  'Cannot see encoding errors': ['Go (grpc-go)', 'Java (grpc-java)'],
} as const satisfies Record<string, readonly Subject[]>;

export type ExceptionName = keyof typeof exceptions;

export function applies(name: ExceptionName, library: LibraryName, variant: string): boolean {
  const subjects: readonly Subject[] = exceptions[name];
  return subjects.includes(library) || subjects.includes(`${library} (${variant})`);
}
