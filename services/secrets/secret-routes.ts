// Sets the secrets of a site, and lists their names. Nobody can read the values here.
//
// A command sends a secret to one edge, encrypted for that edge, which passes it on to the others.

import * as v from 'valibot'
import { Fault } from '../../base/fault.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { secretsOfRule } from '../../edge/rules/password-cookie.ts'
import { type CallerCheck, type Permit, serve } from '../../edge/serve-route.ts'
import { parseSecret, secretsPurpose, signerOfSecret } from '../../registry-contract/signed/site-secret.ts'
import type { Host } from '../host.ts'
import { replicasMax } from '../key-value/replicated-values.ts'
import { publisherApi } from '../publish/api/publisher.ts'
import { jsonOf, type SiteSecrets } from './site-secrets.ts'

type BoundBy = (label: string) => Promise<readonly string[]>

const withCopies = v.object({ copies: v.pipe(v.number(), v.integer(), v.minValue(1)) })

export function secretRoutes(host: Host, secrets: SiteSecrets, boundBy: BoundBy): Routes {
  return {
    ...serve(publisherApi.secretNames, host.publishers, async ({ params }) => ({
      secrets: await secrets.list(params.name),
    })),
    ...serve(publisherApi.setSecret, secretSigners(host), async ({ params, caller: { json } }) => {
      const { key, value } = parseSecret(json)!
      if (value === null) requireUnneeded(host, params.name, key)
      else if ((await boundBy(params.name)).includes(key))
        throw new Fault('input/invalid', `the live version binds ${key}, so the secret needs another name`)
      const wanted = v.is(withCopies, json) ? json.copies : 1
      await secrets.set(params.name, json, Math.min(wanted, replicasMax, possibleReplicas(host, params.name)))
      return {}
    }),
  }
}

/** Without its secrets, a password rule refuses every visitor. */
function requireUnneeded({ siteRules }: Host, label: string, key: string): void {
  const packed = siteRules.of(label)
  for (const { id, effect } of typeof packed === 'object' ? packed.rules : [])
    if (effect.action === 'password' && secretsOfRule(effect).includes(key))
      throw new Fault('input/invalid', `the password rule ${id} needs ${key}, so remove the rule first`)
}

/** Between edges, a secret stays valid when its signer leaves. So only this check keeps that one from setting more. */
function secretSigners(host: Host): CallerCheck<'signer', Permit & { readonly json: unknown }> {
  return {
    caller: 'signer',
    async check({ params, bytes, route }) {
      const label = params['name']!
      const box = await bytes()
      requireAdmitted(host, label)
      const json = jsonOf(host.peers.open(box, secretsPurpose))
      const secret = parseSecret(json)
      if (secret === undefined)
        throw new Fault('secret/refused', 'the secret was not stored: it is malformed')
      const isValid = await host.access.require(signerOfSecret(label, secret), route.action!, label)
      await host.access.confirmRights()
      return { json, isValid }
    },
  }
}

/** Edges that do not answer count too, because a partition must not lower the number of copies. */
function possibleReplicas({ sites }: Host, label: string): number {
  const untrusted = sites.edgesOf(label).length - sites.trustedEdgesOf(label).length
  return sites.registeredEdgesOf(label).length - untrusted
}

/** Fault secret/refused if this edge may not hold the secrets of the site. */
export function requireAdmitted({ sites, peers }: Host, label: string): void {
  if (!sites.trustedEdgesOf(label).some(({ peer }) => peer === peers.self))
    throw new Fault('secret/refused', `the owner of ${label} does not admit this edge`)
}
