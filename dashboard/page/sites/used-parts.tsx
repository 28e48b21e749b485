// Finds the parts of a site's page that have something to show.

import { useEffect, useState } from 'preact/hooks'
import type { ListedSite } from '../../overviews/network-overview.ts'
import type { OperationName, ResultOf } from '../../server/operations/all-operations.ts'
import { featureParts } from '../feature-pages.tsx'
import { type ActionError, hasBrowserWallet, useVisitor } from '../wallet/visitor.tsx'

/** A part that cannot be read counts as used. So does one that was open, where the visitor may have added something. */
export function useUsedParts(listed: ListedSite, open: string) {
  const { name: site, cid, domains, actions } = listed
  const { act } = useVisitor()
  const [used, setUsed] = useState<ReadonlySet<string>>(new Set())
  const [isBusy, setBusy] = useState(true)
  const add = (part: string): void => setUsed(before => new Set(before).add(part))
  useEffect(() => add(open), [open])

  // One request at a time, so that the open part still gets a connection.
  async function findAll(signal: AbortSignal): Promise<void> {
    async function find<Name extends OperationName>(
      parts: readonly string[],
      name: Name,
      showsUse: (result: ResultOf<Name>) => boolean,
    ): Promise<void> {
      const isUsed = await act<ResultOf<Name>>('operation', { name, input: { site } }, { signal }).then(
        showsUse,
        ({ code }: ActionError) => code !== 'name/invalid' && !signal.aborted,
      )
      if (isUsed) for (const part of parts) add(part)
    }
    await find(['origin'], 'origin.read', ({ origins }) => origins.length > 0)
    for (const part of featureParts) await part.findUse?.(find, listed)
    if (!actions.includes('secretNames')) return
    await find(['secrets'], 'deployKey.list', keys => keys.length > 0)
    // A wallet in the browser would ask for a signature.
    if (!hasBrowserWallet()) await find(['secrets'], 'secret.list', secrets => secrets.length > 0)
  }
  useEffect(() => {
    const left = new AbortController()
    void findAll(left.signal).then(() => setBusy(false))
    return () => left.abort()
  }, [cid, actions.join()])
  return { used: [open, ...used, ...(domains.length > 0 ? ['dns'] : [])], isBusy }
}
