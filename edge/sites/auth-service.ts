// The settings of a rule that asks another service whether a request may pass (pipeline/forward-auth.ts).

import * as v from 'valibot'
import { originNameOf } from './proxy-file.ts'

const copiedMax = 20

/** Splits `https://host/path`, `app:NAME/path` or `tunnel:NAME/path`. */
export function splitServiceUrl(url: string): { origin: string; path: string } | undefined {
  const [, name = '', path = '/'] = /^([a-z]+:(?:\/\/)?[^/\s]+)(\/[!"$-~]*)?$/i.exec(url) ?? []
  const origin = originNameOf(name)
  return origin === undefined ? undefined : { origin, path }
}

/** Fields that frame or route a request, and Cookie, which is needed on every path. */
const reserved = new RegExp(
  '^(host|connection|content-.*|transfer-encoding|upgrade|te|trailer|expect|keep-alive|via|cdn-loop|(set-)?cookie|' +
    'forwarded|x-forwarded-(for|host|proto)|x-real-ip|(x-)?inxt-.*)$',
  'i',
)

const text = v.pipe(v.string(), v.maxLength(1000))

export const authServiceEntries = {
  /** Address of the check. */
  url: v.pipe(
    text,
    v.check(
      url => splitServiceUrl(url) !== undefined,
      'must be a URL without a password, app:NAME/PATH or tunnel:NAME/PATH',
    ),
  ),
  /** Header fields of the service's approval that origins and functions receive. */
  copyHeaders: v.optional(
    v.pipe(
      v.array(
        v.pipe(
          v.string(),
          v.regex(/^[a-z][\w-]{0,63}$/i, 'must be the name of a header field, such as Remote-User'),
          v.check(name => !reserved.test(name.replaceAll('_', '-')), 'is a field that cannot be replaced'),
        ),
      ),
      v.maxLength(copiedMax),
    ),
  ),
  /** Folder of the site that the service answers itself, with its forms and callbacks. */
  servicePath: v.optional(v.pipe(text, v.regex(/^(\/[\w.~-]+)+\/?$/, 'must be a folder such as /oauth2/'))),
  /** Redirect target after a 401. The requested URL is appended if it ends in "=". */
  signIn: v.optional(
    v.pipe(text, v.regex(/^(https?:\/\/|\/)[!-~]+$/, 'must be a URL or a path, such as /oauth2/start?rd=')),
  ),
}

export type AuthService = v.InferOutput<v.ObjectSchema<typeof authServiceEntries, undefined>>
