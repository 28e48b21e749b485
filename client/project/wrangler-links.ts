// Wrangler's bindings to R2, to other Workers and to Hyperdrive, as members of `_functions.json`.

import * as v from 'valibot'
import { type Infer, parse } from '../../base/schema.ts'
import { bucketName, isServiceName, type LinkOptions } from '../../edge/sites/link-options.ts'
import type { SiteDraft } from './site-draft.ts'

const text = v.optional(v.string())
export const linkSchemas = {
  r2_buckets: v.optional(v.array(v.object({ binding: v.string(), bucket_name: text, jurisdiction: text }))),
  services: v.optional(
    v.array(
      v.object({
        binding: v.string(),
        service: v.string(),
        entrypoint: text,
        environment: text,
        props: v.optional(v.unknown()),
      }),
    ),
  ),
  hyperdrive: v.optional(v.array(v.object({ binding: v.string() }))),
}

type Links = Infer<v.ObjectSchema<typeof linkSchemas, undefined>> & {
  readonly name?: string | undefined
  readonly file?: string
}

export function linkOptionsOf(config: Links): LinkOptions {
  const { file, name, r2_buckets = [], services = [], hyperdrive = [] } = config
  const buckets = r2_buckets.map(({ binding, bucket_name }) => {
    const bucket = bucket_name ?? `${binding.toLowerCase().replaceAll('_', '-')}-bucket`.replace(/^-+/, '')
    return [binding, parse(bucketName, bucket, 'config/invalid', `${file}: "bucket_name" of ${binding}`)]
  })
  const targets = services.map(({ binding, service }) => [binding, service === name ? {} : { site: service }])
  return {
    ...(buckets.length > 0 && { buckets: Object.fromEntries(buckets) }),
    ...(targets.length > 0 && { services: Object.fromEntries(targets) }),
    ...(hyperdrive.length > 0 && { hyperdrive: hyperdrive.map(({ binding }) => binding) }),
  }
}

export function checkLinks(draft: SiteDraft, config: Links & { readonly file: string }): void {
  const { file, name, r2_buckets = [], services = [], hyperdrive = [] } = config
  for (const { binding, jurisdiction } of r2_buckets) {
    draft.notes.push(`${binding}: objects are stored here, and not copied from Cloudflare`)
    if (jurisdiction !== undefined)
      draft.refuse(
        `${file}: "jurisdiction" of ${binding}`,
        'Remove the key if any edge may store the objects.',
        'r2_buckets.jurisdiction',
      )
  }
  for (const target of services) {
    const { binding, service } = target
    for (const key of ['entrypoint', 'environment', 'props'] as const)
      if (target[key] !== undefined && target[key] !== 'default')
        draft.refuse(
          `${file}: "${key}" of ${binding}`,
          'A service binding calls the default fetch handler of a site.',
        )
    if (service === name) continue
    if (isServiceName(service))
      draft.notes.push(`${binding} calls the site ${service}, which must have the same owner`)
    else draft.refuse(`${file}: "service" of ${binding} (${service})`, 'Write the name of one of your sites.')
  }
  for (const { binding } of hyperdrive)
    draft.notes.push(`${binding} is the URL in a secret, without a pool: inxt secret set ${binding}`)
}
