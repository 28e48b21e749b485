// Lets a devnet act as the parent zone of `.test`, which no registry has (RFC 6761 §6.2).

import type { Settings } from '../../config/all-settings.ts'
import { domainSettings } from '../../config/domain-settings.ts'
import { devnetChainId } from '../../registry-contract/deployment/known-chains.ts'

export const testSuffix = 'test'

/** Only this machine can reach an edge at a loopback address. Root servers of its own have a real parent zone. */
export function servesTestDomains({
  settings,
  networkId,
}: {
  settings: Settings
  networkId: string
}): boolean {
  const hasUsualRoots = settings['domains.roots'] === domainSettings['domains.roots'].default
  return (
    networkId.startsWith(`${devnetChainId}:`) && settings['edge.address'].startsWith('127.') && hasUsualRoots
  )
}

export const isTestDomain = (domain: string): boolean => domain.endsWith(`.${testSuffix}`)
