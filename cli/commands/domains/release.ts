// `inxt domain release`: removes one domain from the edges, or all.

import { Fault } from '../../../base/fault.ts'
import { counted } from '../../../base/text/counted.ts'
import { releaseAllDomains, releaseDomain } from '../../../client/domains/release-domains.ts'
import { findNetwork } from '../../../client/io/find-network.ts'
import { requireDomain } from '../../../registry-contract/io/wallet/domain-claim-transactions.ts'
import { requireConsent } from '../../cost-confirmation.ts'
import { requestOn } from '../../request-for.ts'
import { canAsk } from '../../standard-streams.ts'
import { createTerminal, noticeTerminal, printJson } from '../../terminal.ts'
import { type SpendOptions, transactionText } from './domain.ts'

type ReleaseOptions = SpendOptions & { all: boolean; dropMx: boolean; force: boolean }

async function releaseRequest(options: ReleaseOptions) {
  return { ...requestOn(await findNetwork(options), options), dropMx: options.dropMx, force: options.force }
}

export async function domainRelease(typed: string | undefined, options: ReleaseOptions): Promise<void> {
  if (options.all !== (typed === undefined)) throw new Fault('input/invalid', 'name either a domain or --all')
  if (typed === undefined) return releaseAll(options)
  const domain = requireDomain(typed)
  const { payer, transaction, isOfTeam } = await releaseDomain({
    ...(await releaseRequest(options)),
    domain,
    async onOutage({ what }) {
      // Scripts are not asked. They get a warning afterwards.
      if (options.yes || !canAsk()) return
      noticeTerminal(options).line(
        `\n  The domain is still delegated to the edges, so this goes offline: ${what}.`,
      )
      await requireConsent(false)
    },
  })
  if (options.json) return printJson({ domain, payer, transaction })
  createTerminal().line(
    `\n  ${isOfTeam ? 'The team' : payer} has no claim to ${domain} any more.${transactionText(transaction)}\n`,
  )
}

async function releaseAll(options: ReleaseOptions): Promise<void> {
  const releases = await releaseAllDomains({
    ...(await releaseRequest(options)),
    async onPlan(domains, offline) {
      const { line } = noticeTerminal(options)
      line(`\n  This releases ${domains.join(', ')}.`)
      if (offline.length > 0)
        line(`  These are still delegated to the edges, and go offline: ${offline.join(', ')}.`)
      await requireConsent(options.yes)
    },
  })
  if (options.json) return printJson({ domains: releases.map(({ isOfTeam: _, ...release }) => release) })
  createTerminal().line(`\n  Released ${counted(releases.length, 'domain')}.\n`)
}
