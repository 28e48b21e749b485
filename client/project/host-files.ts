// The names under which Vercel and Cloudflare look for the configuration of a project.

export const vercelDataFiles = ['vercel.json', 'vercel.toml']
export const vercelFiles = [
  ...vercelDataFiles,
  ...['ts', 'mts', 'js', 'mjs', 'cjs'].map(ending => `vercel.${ending}`),
]
export const vercelIgnoreFiles = ['.vercelignore', '.nowignore']

/** In Wrangler's order of precedence. */
export const wranglerFiles = ['wrangler.json', 'wrangler.jsonc', 'wrangler.toml']
export const cloudflareScript = 'cloudflare.config.ts'
