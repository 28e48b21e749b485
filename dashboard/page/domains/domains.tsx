// The pages below `#domains`: the list, the import of files, and one domain.

import { useEffect } from 'preact/hooks'
import { OnChange } from '../controls/on-change.tsx'
import { Loading, Problem, Warnings } from '../controls/states.tsx'
import { useOperation } from '../wallet/use-operation.tsx'
import { useVisitor } from '../wallet/visitor.tsx'
import { DomainList } from './domain-list.tsx'
import { DomainPage } from './domain-page.tsx'
import { ImportPage } from './import-page.tsx'

export function Domains({ route }: { readonly route: readonly string[] }) {
  const { visitor, rightsRound } = useVisitor()
  const { result, error, reload } = useOperation('domain.list', {}, { isKept: false })
  useEffect(() => void (result && reload()), [rightsRound])
  if (result === undefined) return error ? <Problem text={error} retry={reload} /> : <Loading />

  const { domains, released, warnings } = result
  const { rights } = visitor!
  const mayAdd =
    rights === null ||
    (rights.role !== 'viewer' && (rights.sites === 'all' || Boolean(rights.domains?.length)))
  // Somebody may type the slash of a reverse zone as it is.
  const wanted = route.join('/')
  // The name of every domain has a dot.
  const isImport = wanted === 'import'
  return (
    <OnChange reload={reload}>
      <Problem text={error} retry={reload} />
      <Warnings texts={warnings} />
      {isImport && mayAdd && <ImportPage domains={domains} />}
      {(isImport ? !mayAdd : wanted === '') && (
        <DomainList domains={domains} released={released} mayAdd={mayAdd} />
      )}
      {!isImport && wanted !== '' && (
        <DomainPage key={wanted} name={wanted} listed={domains.find(({ domain }) => domain === wanted)} />
      )}
    </OnChange>
  )
}
