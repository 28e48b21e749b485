// Applies the redirects, rewrites and headers of `vercel.json`: as rules of edges where these are exact, and else in
// the program of the site, with the expressions of Vercel's own package.

import * as v from 'valibot'
import type { Infer } from '../../base/schema.ts'
import { hasRefusedKey } from './config-keys.ts'
import { vercelRuleKeys } from './host-keys.ts'
import { guardName, type SiteDraft } from './site-draft.ts'
import { exceptionsOf, plainRules } from './vercel-patterns.ts'
import { type FunctionHeaders, type FunctionRewrite, prefixOf } from './web-functions.ts'

const rules = <Entries extends v.ObjectEntries>(more: Entries) =>
  v.optional(v.array(v.looseObject({ source: v.string(), ...more })), [])

export const ruleSchemas = {
  cleanUrls: v.optional(v.boolean()),
  trailingSlash: v.optional(v.boolean()),
  redirects: rules({
    destination: v.string(),
    permanent: v.optional(v.boolean(), true),
    statusCode: v.optional(v.number()),
  }),
  rewrites: rules({ destination: v.union([v.string(), v.looseObject({})]) }),
  headers: rules({ headers: v.array(v.looseObject({ key: v.string(), value: v.string() })) }),
}

type Rules = Infer<v.ObjectSchema<typeof ruleSchemas, undefined>>
type Routing = typeof import('./vercel-routing.ts')

/** Returns the rules that the program needs. Those with a refused key are left out. */
export async function addVercelRules(draft: SiteDraft, file: string, config: Rules, hasFunctions: boolean) {
  const routing = await import('./vercel-routing.ts')
  const usable = <Kind extends keyof typeof vercelRuleKeys>(kind: Kind) =>
    (config[kind] as readonly object[]).filter(
      one => !hasRefusedKey(vercelRuleKeys[kind], one),
    ) as Rules[Kind]
  const convert = (what: string, source: string, takesFolder: boolean) => {
    const converted = plainRules(source, takesFolder)
    if (converted === undefined)
      draft.refuse(
        `${what}, whose pattern they cannot match exactly`,
        'Use :name, :name*, :name+ and (a|b), or a function.',
        `${takesFolder ? 'headers' : 'redirects'}/${guardName(source)}`,
      )
    return converted ?? []
  }
  for (const { source, destination, statusCode, permanent } of usable('redirects')) {
    const what = `${file}: the redirect for ${source}`
    for (const { from, fill } of convert(what, source, false))
      draft.addRedirect(`${from} ${fill(destination)} ${statusCode ?? (permanent ? 308 : 307)}!`, what)
  }
  addUrlStyle(draft, config)
  const headers: FunctionHeaders[] = []
  for (const one of usable('headers')) {
    const what = `${file}: the headers for ${one.source}`
    const fields = one.headers.map(({ key, value }) => [key, value.replace(/\s*\n\s*/g, ' ')] as const)
    const converted = convert(what, one.source, true)
    for (const { from, fill } of converted)
      draft.addHeaders(
        from,
        fields.map(([key, value]) => [key, value.replace(/:[A-Za-z_]\w*[*+]?/g, fill)]),
        what,
      )
    if (converted.length > 0) headers.push({ source: routing.sourceToRegex(one.source).src, fields })
  }
  return { headers, rewrites: addRewrites(draft, file, routing, usable('rewrites'), hasFunctions) }
}

function addUrlStyle(draft: SiteDraft, { cleanUrls, trailingSlash }: Rules): void {
  if (trailingSlash !== undefined) draft.urlStyle = { trailingSlash: trailingSlash ? 'always' : 'never' }
  if (!cleanUrls) return
  // Vercel redirects these paths even if they have no file.
  const folder = trailingSlash === false ? '/:splat' : '/:splat/'
  const page = trailingSlash === true ? '/:splat/' : '/:splat'
  draft.redirects.push('/index.html / 308!', `/*/index.html ${folder} 308!`, `/*.html ${page} 308!`)
}

/** Edges apply their rules before they ask the program. So it gets every rewrite after one that may match any path. */
function addRewrites(
  draft: SiteDraft,
  file: string,
  routing: Routing,
  all: Rules['rewrites'],
  hasFunctions: boolean,
) {
  const rewrites: FunctionRewrite[] = []
  let isInProgram = false
  for (const [i, { source, destination }] of all.entries()) {
    const what = `${file}: the rewrite for ${source}`
    let route: { src?: string; dest?: string }
    try {
      route = routing.convertRewrites([{ source, destination: destination as string }])[0] as typeof route
      if (typeof destination !== 'string') throw new TypeError('it has no destination')
    } catch (error) {
      draft.refuse(`${what} (${(error as Error).message})`, 'Correct the rule.')
      continue
    }
    const rewrite = { source: route.src!, to: route.dest! }
    const isToFunction = hasFunctions && /^\/api(\/|$|\?)/.test(destination)
    if (isToFunction && prefixOf(source) !== '/*') {
      rewrites.push({ ...rewrite, prefix: prefixOf(source) })
      continue
    }
    const plain = isToFunction ? undefined : linesOf(source, destination, i === all.length - 1)
    isInProgram ||= plain === undefined
    if (!isInProgram) for (const line of plain!) draft.addRedirect(line, what)
    rewrites.push(isInProgram ? { ...rewrite, prefix: '/*' } : { source: rewrite.source })
  }
  return rewrites
}

/** Paths excluded from the last rewrite get a 404, as no other rule follows. */
function linesOf(source: string, destination: string, isLast: boolean): string[] | undefined {
  const exceptions = isLast && /^\/[^:$]*$/.test(destination) ? exceptionsOf(source) : undefined
  if (exceptions !== undefined)
    return [...exceptions.map(from => `${from} /404.html 404`), `/* ${destination} 200`]
  return plainRules(source, true)?.map(({ from, fill }) => `${from} ${fill(destination)} 200`)
}
