// Vercel's package for routes. It is CommonJS, which the build can load on demand only through a module like this.

import routing from '@vercel/routing-utils'

export const { sourceToRegex } = routing

/** The package calls `url.parse`, and Node.js would print a warning that no user can act on. */
export const convertRewrites: typeof routing.convertRewrites = rewrites => {
  const before = process.noDeprecation ?? false
  Reflect.set(process, 'noDeprecation', true)
  try {
    return routing.convertRewrites(rewrites)
  } finally {
    Reflect.set(process, 'noDeprecation', before)
  }
}
