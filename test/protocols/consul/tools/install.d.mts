/** The directory of the installed tools. */
export const folder: string;
