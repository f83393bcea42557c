export const condaPrefix: string;
export const envoyPrefix: string;
export const helm3Prefix: string;
export const patroniPrefix: string;
export const keycloakPrefix: string;
export const python314Prefix: string;
