/** A developer's current context must not point the tests' commands at a real cluster. */
export const noContext = { QUORATE_CONTEXT: '', QUORATE_CONTEXTS_FILE: 'no-such-directory/contexts.yaml' };
