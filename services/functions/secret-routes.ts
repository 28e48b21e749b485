// The owner of a site sets its secrets, and reads their names. Nobody can read the values here.
//
// The owner sends a secret to one edge, encrypted for that edge, which passes it on to the others.

import { publisherApi } from '../../base/api/publisher.ts'
import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Host } from '../host.ts'
import { parseSecret, secretsPurpose, signerOfSecret } from './site-secret.ts'
import { jsonOf, type SiteSecrets } from './site-secrets.ts'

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
      await secrets.set(params.name, json)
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

/** Fault secret/refused if this edge may not hold the secrets of the site. */
export function requireAdmitted({ sites, peers }: Host, label: string): void {
  if (!sites.trustedEdgesOf(label).some(({ peer }) => peer === peers.self))
    throw new Fault('secret/refused', `the owner of ${label} does not admit this edge`)
}
