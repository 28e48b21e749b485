// The files that a publication adds to a site with private files. The dashboard's page imports this too.

/** Opaque paths of encrypted files (content/private-files.ts). */
export const encryptedPath = /^_private\/(?:index|info|[0-9a-f]{2}\/[0-9a-f]{30})$/
/** File generated from a site's functions at publication (edge/sites/function-routes.ts). */
export const codeFile = '_functions.json'
