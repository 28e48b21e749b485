// The owner of a site sets its secrets, and reads their names. Nobody can read the values here.
//
// The owner sends a secret to one edge, encrypted for that edge, which passes it on to the others.

import { publisherApi } from '../../base/api/publisher.ts'
import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import type { Host } from '../host.ts'
import { secretsPurpose } from './site-secret.ts'
import { jsonOf, type SiteSecrets } from './site-secrets.ts'

export function secretRoutes(host: Host, secrets: SiteSecrets): Routes {
  return {
    ...serve(publisherApi.secretNames, host.publishers, async ({ params }) => ({
      secrets: await secrets.list(params.name),
    })),
    ...serve(publisherApi.setSecret, async ({ params, bytes }) => {
      const box = await bytes()
      requireAdmitted(host, params.name)
      await secrets.set(params.name, jsonOf(host.peers.open(box, secretsPurpose)))
      return {}
    }),
  }
}

/** Fault secret/refused if this edge may not hold the secrets of the site. */
export function requireAdmitted({ sites, peers }: Host, label: string): void {
  if (!sites.trustedEdgesOf(label).some(({ peer }) => peer === peers.self))
    throw new Fault('secret/refused', `the owner of ${label} does not admit this edge`)
}
