// The settings of a rule that asks another service whether a request may pass (pipeline/forward-auth.ts).

import type { SiteRule } from '../rules/site-rule.ts'
import { originNameOf } from './proxy-file.ts'

export type AuthService = Omit<Extract<SiteRule, { action: 'auth' }>, 'action'>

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

export function* serviceProblems({
  url,
  copyHeaders = [],
  servicePath,
  signIn,
}: AuthService): Generator<string> {
  // The URL is not quoted, because it may hold a password.
  if (splitServiceUrl(url) === undefined)
    yield 'the service must be a URL without a password, app:NAME/PATH or tunnel:NAME/PATH'
  for (const name of copyHeaders)
    if (reserved.test(name.replaceAll('_', '-'))) yield `the service cannot set the header field ${name}`
  if (servicePath !== undefined && !/^(\/[\w.~-]+)+\/?$/.test(servicePath))
    yield `the service path ${servicePath} must be a folder such as /oauth2/`
  if (signIn !== undefined && !/^(https?:\/\/|\/)[!-~]+$/.test(signIn))
    yield `the sign-in page ${signIn} must be a URL or a path, such as /oauth2/start?rd=`
}
