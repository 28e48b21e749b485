// Finds the parts of a site's page that have something to show.

import { useEffect, useState } from 'preact/hooks'
import type { ListedSite } from '../../overviews/network-overview.ts'
import type { OperationName, ResultOf } from '../../server/operations/all-operations.ts'
import { type ActionError, hasBrowserWallet, useVisitor } from '../wallet/visitor.tsx'

/** A part that cannot be read counts as used. So does one that was open, where the visitor may have added something. */
export function useUsedParts({ name: site, cid, domains, actions }: ListedSite, open: string) {
  const { act } = useVisitor()
  const [used, setUsed] = useState<ReadonlySet<string>>(new Set())
  const [isBusy, setBusy] = useState(true)
  const add = (part: string): void => setUsed(before => new Set(before).add(part))
  useEffect(() => add(open), [open])

  // One request at a time, so that the open part still gets a connection.
  async function findAll(signal: AbortSignal): Promise<void> {
    async function find<Name extends OperationName>(
      part: string,
      name: Name,
      itemsOf: (result: ResultOf<Name>) => readonly unknown[],
    ): Promise<void> {
      const isUsed = await act<ResultOf<Name>>('operation', { name, input: { site } }, { signal }).then(
        result => itemsOf(result).length > 0,
        ({ code }: ActionError) => code !== 'name/invalid' && !signal.aborted,
      )
      if (isUsed) add(part)
    }
    await find('origin', 'origin.read', ({ origins }) => origins)
    await find('services', 'app.status', application => [application])
    if (actions.includes('manage')) await find('services', 'service.list', services => services)
    if (actions.includes('secretNames')) await find('secrets', 'deployKey.list', keys => keys)
    // A wallet in the browser would ask for a signature for each of the others.
    if (hasBrowserWallet()) return
    if (actions.includes('secretNames')) await find('secrets', 'secret.list', secrets => secrets)
    if (!actions.includes('values')) return
    await find('values', 'value.list', ({ keys }) => keys)
    await find('databases', 'database.list', databases => databases)
    await find('objects', 'bucket.list', buckets => buckets)
  }
  useEffect(() => {
    const left = new AbortController()
    void findAll(left.signal).then(() => setBusy(false))
    return () => left.abort()
  }, [cid, actions.join()])
  return { used: [open, ...used, ...(domains.length > 0 ? ['dns'] : [])], isBusy }
}
