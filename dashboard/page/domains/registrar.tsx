// What remains to do at the registrar of a domain: its name servers, and its DS record.

import type { ResultOf } from '../../server/operations/all-operations.ts'
import { lineOf } from '../controls/command-line.ts'
import { Copyable } from '../controls/fields.tsx'
import { Card, Facts } from '../controls/layout.tsx'
import { OnChange } from '../controls/on-change.tsx'
import { InTerminal, Message, Warnings } from '../controls/states.tsx'
import { Read, useOperation } from '../wallet/use-operation.tsx'
import { DnssecButtons, useIsAdministrator } from './dnssec-buttons.tsx'
import { domainLink, type ListedDomain } from './domain-state.tsx'
import { NameServers, needsGlue } from './name-servers.tsx'

type Entries = ResultOf<'domain.registrar'>

export function Registrar(listed: ListedDomain) {
  const entries = useOperation('domain.registrar', { domain: listed.domain })
  const isAdministrator = useIsAdministrator()
  return (
    <OnChange reload={entries.reload}>
      <Card title="Name servers">
        <div class="stack">
          <Warnings texts={listed.problem === undefined ? [] : [`${listed.domain} ${listed.problem}`]} />
          <Delegation {...listed} confirmation={entries.result?.confirmation} />
        </div>
      </Card>
      <Card title="DNSSEC">
        <Read of={entries} what="keys">
          {({ signer }) => (
            <div class="stack">
              {signer ? <Signed {...listed} signer={signer} /> : <Unsigned {...listed} />}
              {isAdministrator && signer?.facts.by !== 'file' && (
                <DnssecButtons
                  domain={listed.domain}
                  isSigned={Boolean(signer)}
                  shown={signer?.facts.ds ?? []}
                />
              )}
            </div>
          )}
        </Read>
      </Card>
    </OnChange>
  )
}

function Command({ command, domain }: { readonly command: string; readonly domain: string }) {
  return (
    <InTerminal>
      <Copyable text={lineOf({ command, arguments: [domain] })} />
    </InTerminal>
  )
}

function Delegation(props: ListedDomain & Pick<Entries, 'confirmation'>) {
  const { domain, parent, delegation, hosts, servers, isServed, confirmation } = props
  if (parent !== undefined)
    return (
      <p>
        There is nothing to enter. The edges delegate it from <a href={domainLink(parent)}>{parent}</a>.
      </p>
    )
  if (delegation === 'edges' && needsGlue({ domain, servers }))
    return (
      <>
        <p>The domain is delegated to the edges. Update these addresses (glue) when a server changes.</p>
        <NameServers domain={domain} servers={servers} />
      </>
    )
  if (delegation === 'edges')
    return (
      <>
        <p>The domain is delegated to the edges, so there is nothing to enter.</p>
        {hosts.length > 0 && <p class="hash">{hosts.join(', ')}</p>}
      </>
    )
  return (
    <>
      {!isServed && confirmation && (
        <>
          <p>Add this record at the current provider, so that the edges answer before the move.</p>
          <Copyable text={`${confirmation.host}. IN TXT "${confirmation.text}"`} />
        </>
      )}
      {delegation !== 'undelegated' && (
        <>
          <p>Compare the records on this page with those at the current provider.</p>
          <Command command="domain check" domain={domain} />
        </>
      )}
      {servers.length > 0 && (
        <>
          <p>When the records are complete, enter these name servers at the registrar.</p>
          <NameServers domain={domain} servers={servers} />
        </>
      )}
    </>
  )
}

function Unsigned({ domain, dnssec, isSigned }: ListedDomain) {
  if (isSigned && dnssec !== 'bogus')
    return (
      <>
        <p>The zone is signed.</p>
        <Command command="domain show" domain={domain} />
      </>
    )
  return (
    <>
      {dnssec === 'bogus' && (
        <p class="notice">
          The parent has a DS record that matches no key of this zone, so validating resolvers reject the
          answers of the edges. Sign the zone, or remove that record at the registrar.
        </p>
      )}
      <p>To turn DNSSEC on, an administrator signs the zone.</p>
      <Command command="domain dns sign" domain={domain} />
    </>
  )
}

function Signed(props: ListedDomain & { readonly signer: NonNullable<Entries['signer']> }) {
  const { domain, dnssec, parent, signer } = props
  const { by, hasLeft, isWithdrawn, ds = [], newKeyTag } = signer.facts
  const lines = signer.lines.map(line => (
    <div key={line} class="breaks">
      <Message text={line} />
    </div>
  ))
  if (by === 'file' || hasLeft || isWithdrawn) return <div class="notice stack">{lines}</div>
  const step = dnssec === 'secure' && ds.length > 1 ? rolloverStep : dsSteps[dnssec]
  return (
    <>
      <p>{parent === undefined ? step : `The edges keep its DS record in ${parent}.`}</p>
      {ds.map(text => (
        <DsRecord key={text} text={text} newKeyTag={newKeyTag} />
      ))}
      {dnssec === 'bogus' && <Command command="domain check" domain={domain} />}
      <details>
        <summary>Keys</summary>
        {lines}
      </details>
    </>
  )
}

const dsFields = ['Key tag', 'Algorithm', 'Digest type', 'Digest']

/** Some registrars take the whole record, and others its fields. */
function DsRecord({ text, newKeyTag }: { readonly text: string; readonly newKeyTag: number | undefined }) {
  const fields = text.split(' ')
  return (
    <div class="stack breaks">
      {newKeyTag !== undefined && <b>{Number(fields[0]) === newKeyTag ? 'New key' : 'Old key'}</b>}
      <Copyable text={text} />
      <Facts rows={dsFields.map((title, i) => [title, fields[i]])} />
    </div>
  )
}

const rolloverStep =
  'The key-signing key is being replaced. Add the new DS record at the registrar, beside the old one, ' +
  'and continue the rollover with "Manage DNSSEC".'

const dsSteps: Readonly<Record<ListedDomain['dnssec'], string>> = {
  secure: 'Resolvers validate the zone. This is its DS record.',
  island:
    'The zone is signed. Once only the edges are its name servers, enter this DS record at the registrar.',
  bogus: 'The parent has only other DS records. Add this one at the registrar, and then check the domain.',
  unsigned: 'The zone has just been signed. This is its DS record.',
  unclear: 'The zone is signed. The registrar needs this DS record once only the edges are its name servers.',
}
