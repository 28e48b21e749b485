// The members of `_functions.json` that link functions to buckets, other sites and database servers.

import * as v from 'valibot'

export interface LinkOptions {
  /** Maps names in `env` to the names of buckets of the site. */
  readonly buckets?: Readonly<Record<string, string>> | undefined
  /** Maps names in `env` to the functions that they call. */
  readonly services?: Readonly<Record<string, ServiceTarget>> | undefined
  /** Hyperdrive bindings in `env`. The secret of the same name holds the database URL. */
  readonly hyperdrive?: readonly string[] | undefined
}

export interface ServiceTarget {
  /** Without it, the functions call themselves. */
  readonly site?: string | undefined
}

/** Header that counts the calls that led to a request. Edges remove it from the requests of visitors. */
export const depthField = 'inxt-call-depth'

export const linkKeys = ['buckets', 'services', 'hyperdrive'] as const
const linksMax = 32
export const bucketNamePattern = /^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$/
const bucketRule = "; a bucket's name has 3 to 63 lower-case letters, digits and inner hyphens"

export const isServiceName = (name: string): boolean => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name)

export function linkErrors(json: Record<string, unknown>, isName: (name: string) => boolean): string[] {
  const name = v.pipe(v.string(), v.check(isName))
  const byName = (value: v.GenericSchema) =>
    v.pipe(
      v.custom(one => !Array.isArray(one)),
      v.record(name, value),
      v.maxEntries(linksMax),
    )
  const site = v.optional(v.pipe(v.string(), v.check(isServiceName)))
  const forms: Record<(typeof linkKeys)[number], [v.GenericSchema, string]> = {
    buckets: [byName(v.pipe(v.string(), v.regex(bucketNamePattern))), '{ "UPLOADS": "uploads" }'],
    services: [byName(v.strictObject({ site })), '{ "AUTH": { "site": "auth" } }'],
    hyperdrive: [v.pipe(v.array(name), v.maxLength(linksMax)), '["DATABASE"]'],
  }
  return linkKeys
    .filter(key => json[key] !== undefined && !v.is(forms[key][0], json[key]))
    .map(
      key =>
        `"${key}" must have the form ${forms[key][1]}, with at most ${linksMax} names` +
        (key === 'buckets' ? bucketRule : ''),
    )
}

export const bucketName = v.pipe(
  v.string(),
  v.regex(bucketNamePattern, 'must have 3 to 63 lower-case letters, digits and hyphens'),
)
