/**
 * Declares the symbols of `using`, so that the published types also compile with a `lib` and an `@types/node` that lack
 * them. Every supported version of Node.js has them.
 */
declare global {
  interface SymbolConstructor {
    readonly dispose: unique symbol;
    readonly asyncDispose: unique symbol;
  }
}

export {};
