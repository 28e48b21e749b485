// The owner of a site sets its secrets, and reads their names. Nobody can read the values here.
//
// The owner sends a secret to one edge, encrypted for that edge, which passes it on to the others.

import * as v from 'valibot'
import { publisherApi } from '../../base/api/publisher.ts'
import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { homesMax } from '../cache/replicated-values.ts'
import type { Host } from '../host.ts'
import { parseSecret, secretsPurpose, signerOfSecret } from './site-secret.ts'
import { jsonOf, type SiteSecrets } from './site-secrets.ts'

const withCopies = v.object({ copies: v.pipe(v.number(), v.integer(), v.minValue(1)) })

export function secretRoutes(host: Host, secrets: SiteSecrets): Routes {
  return {
    ...serve(publisherApi.secretNames, host.publishers, async ({ params }) => ({
      secrets: await secrets.list(params.name),
    })),
    ...serve(publisherApi.setSecret, async ({ params, bytes }) => {
      const box = await bytes()
      requireAdmitted(host, params.name)
      const json = jsonOf(host.peers.open(box, secretsPurpose))
      requireOwner(host, params.name, json)
      // Commands of release 49330af7 ask for no copies.
      const wanted = v.is(withCopies, json) ? json.copies : 1
      await secrets.set(params.name, json, Math.min(wanted, homesMax, possibleHomes(host, params.name)))
      return {}
    }),
  }
}

/** The secrets of former owners stay valid between edges, so only this check keeps them from setting new ones. */
function requireOwner({ sites }: Host, label: string, json: unknown): void {
  const secret = parseSecret(json)
  if (secret !== undefined && signerOfSecret(label, secret) !== sites.publishersOf(label)?.[0])
    throw new Fault('secret/refused', `the secret was not stored: the owner of ${label} did not sign it`)
}

/** Edges that do not answer count too, because a partition must not lower the number of copies. */
function possibleHomes({ sites }: Host, label: string): number {
  const untrusted = sites.edgesOf(label).length - sites.trustedEdgesOf(label).length
  return sites.registeredEdgesOf(label).length - untrusted
}

/** Fault secret/refused if this edge may not hold the secrets of the site. */
export function requireAdmitted({ sites, peers }: Host, label: string): void {
  if (!sites.trustedEdgesOf(label).some(({ peer }) => peer === peers.self))
    throw new Fault('secret/refused', `the owner of ${label} does not admit this edge`)
}
