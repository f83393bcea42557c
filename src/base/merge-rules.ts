/** How a document is merged with its layers: JSON Merge Patch (RFC 7396), or as Spring Boot ranks separate files. */
export const mergeRules = ['patch', 'spring'] as const;
export type MergeRules = (typeof mergeRules)[number];
