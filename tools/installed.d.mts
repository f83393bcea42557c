export const condaPrefix: string;
export const patroniPrefix: string;
