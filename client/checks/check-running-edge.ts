// The checks of `inxt doctor` that need nothing but the status of an edge. Browsers load this file too.

import { type EdgeStatus, isFailing } from '../../base/api/edge.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { removedHint } from '../../registry-contract/built-in/removed-hint.ts'
import { checkCountryDatabase } from '../usage/country-database.ts'
import { type Checks, failed, notApplicable, nothingFound, ok, orElse, warning } from './check-result.ts'

const fullShare = 0.9
const certificatesShown = 5

export const openHint = 'Open these ports in the firewall, and forward them at the router or cloud provider.'

const droppedHint =
  'Check that edge.address is the public address of this machine, and that overlay.port is open for UDP and TCP.'

const dataHint =
  'Check its disk and memory, and the network between it and other edges. It returns to DNS after ten minutes.'

/** Returns nothing if one of the edge's problems explains why DNS does not name it. */
function checkNamed(
  { closedPorts = [], isExcluded, serving, address, chain, problems }: EdgeStatus,
  isPrivate: boolean,
  isLeftOut: boolean,
): Checks {
  const name = 'reachability'
  if (closedPorts.length > 0)
    return [failed(name, `other edges cannot reach ${closedPorts.join(', ')}`, openHint)]
  if (isExcluded)
    return [
      failed('data', 'other edges received wrong data from this edge, so DNS does not list it', dataHint),
    ]
  if (problems.some(({ kind }) => kind === 'clock' || kind === 'twin' || kind === 'probes'))
    return notApplicable
  if (serving.includes(address))
    return [
      isLeftOut
        ? failed(name, 'the other edges do not list this edge in DNS', droppedHint)
        : ok(name, 'DNS lists this edge'),
    ]
  if (chain.isOld) return notApplicable
  const hint = isPrivate ? removedHint : 'A new edge needs a minute. After that, see funds, and its log.'
  return [failed(name, 'DNS does not list this edge', hint)]
}

/** Judges the status that a running edge reports. `isLeftOut` is what most other edges say about it. */
export function checkRunning(status: EdgeStatus, isPrivate: boolean, isLeftOut = false): Checks {
  const { problems } = status
  const { healthy, height, namesFrom } = status.chain
  return [
    ok('edge', `runs, version ${status.version}`),
    healthy && namesFrom === undefined
      ? ok('chain', `block ${height}`)
      : warning('chain', `not followed since block ${height}`, 'The edge serves the names that it knows.'),
    ...problems.map(one =>
      (isFailing(one) ? failed : warning)(
        printableText(one.kind),
        printableText(one.what),
        printableText(one.hint),
      ),
    ),
    ...checkNamed(status, isPrivate, isLeftOut),
    ...checkStore(status),
    ...checkLoadedDomains(status),
    ...(status.countries === undefined ? [] : [checkCountryDatabase(status.countries, status.location)]),
    ...status.certificates.problems
      .slice(0, certificatesShown)
      .map(({ host, what }) =>
        warning(
          'certificate',
          printableText(`${host}: ${what}`),
          'The edge retries the order automatically.',
        ),
      ),
  ]
}

/** Names the domains that the edge refuses for lack of memory, which a sample of domains could miss. */
export function checkLoadedDomains({ domains }: EdgeStatus): Checks {
  const unloaded = domains.problems.filter(({ isUnloaded }) => isUnloaded)
  const hint = 'The edge loads it at its next start with more memory.'
  return orElse(
    unloaded.map(({ domain, what }) => warning('memory', printableText(`${domain} ${what}`), hint)),
    nothingFound,
  )
}

/** Edges that state `pinnedBytes` report a full store as a problem. */
function checkStore({ content: { bytes, pinnedBytes, bytesMax } }: EdgeStatus): Checks {
  if (pinnedBytes !== undefined) return notApplicable
  if (bytes <= fullShare * bytesMax) return nothingFound
  return [
    warning(
      'store',
      'the store is nearly full',
      'Raise store.bytesMax, or the edge cannot store more sites.',
    ),
  ]
}
