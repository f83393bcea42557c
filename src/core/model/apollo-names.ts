/** An Apollo app's access keys and its user are both named after `{namespace}/{app}`. */

/** Separate from the apps' documents, so that permission to publish those does not allow adding a key. */
export const accessKeyNamespace = 'apollo-keys';
export const apolloUserPrefix = 'apollo/';
