// Vercel's package for routes. It is CommonJS, which the build can load on demand only through a module like this.

import routing from '@vercel/routing-utils'

export const { convertRewrites, sourceToRegex } = routing
