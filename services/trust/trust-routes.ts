// The routes that read and replace the trusted edges of a site.

import { fromUtf8 } from '../../base/bytes.ts'
import { Fault } from '../../base/fault.ts'
import { isPlausibleTime } from '../../base/ordered-time.ts'
import { parseJson } from '../../base/schema.ts'
import { isJustSigned } from '../../base/signed-texts.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { type CallerCheck, type Permit, serve } from '../../edge/serve-route.ts'
import type { BaseHost } from '../host.ts'
import { trustApi, trustList } from './api.ts'
import type { SiteTrust } from './site-trust.ts'

export function trustRoutes(host: BaseHost, trust: SiteTrust): Routes {
  /** Between edges, a list stays valid when its signer leaves. So only this check keeps that one from making more. */
  const signers: CallerCheck<'signer', Permit> = {
    caller: 'signer',
    async check({ params, bytes }) {
      const label = params['name']!
      const list = parseJson(trustList, fromUtf8(await bytes()) ?? '', 'bytes/malformed', 'the list')
      trust.requireSigned(label, list)
      const isValid = await host.access.require(list.by, trustApi.replace.action, label)
      await host.access.confirmRights()
      return { isValid }
    },
  }
  return {
    ...serve(trustApi.read, ({ params }) => trust.describe(params.name)),
    ...serve(trustApi.replace, signers, async ({ params, body }) => {
      const now = host.date()
      // A list that replaces one from the future has to be from the future too (base/ordered-time.ts).
      if (
        !isJustSigned('list of trusted edges', Math.min(body.at, now), now) ||
        !isPlausibleTime(body.at, now)
      )
        throw new Fault('input/invalid', 'the list was not signed recently: is one of the two clocks wrong?')
      await trust.replace(params.name, body)
      return {}
    }),
  }
}
