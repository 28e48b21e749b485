// Releases a domain, or all.

import { Check } from '../controls/fields.tsx'
import { OperationButton } from '../controls/operation-button.tsx'
import type { ListedDomain } from './domain-state.tsx'

export function ReleaseButton({ listed }: { readonly listed: ListedDomain }) {
  const { domain } = listed
  return (
    <OperationButton
      needs="dns"
      label="Release"
      title={`Release ${domain}`}
      isDangerous
      typed={domain}
      operation="domain.release"
      shown={listed}
      input={({ dropMx }) => ({ domain, dropMx: dropMx !== undefined })}
      command={({ dropMx }) => ({
        command: 'domain release',
        arguments: [domain],
        options: { 'drop-mx': dropMx !== undefined },
      })}
      done={`${domain} is released.`}
    >
      <p>
        The edges stop answering for {domain}, with all its records. If they are its name servers, its sites
        and its mail stop working.
      </p>
      <Check name="dropMx" label="Release it even if mail may still depend on its MX records" />
    </OperationButton>
  )
}

export function ReleaseAllButton({ domains }: { readonly domains: readonly ListedDomain[] }) {
  return (
    <OperationButton
      label="Release all"
      title={`Release all ${domains.length} domains`}
      isDangerous
      typed="all domains"
      operation="domain.releaseAll"
      shown={domains}
      input={({ dropMx }) => ({ dropMx: dropMx !== undefined })}
      command={({ dropMx }) => ({
        command: 'domain release',
        arguments: [],
        options: { all: true, 'drop-mx': dropMx !== undefined },
      })}
      done="All domains are released."
    >
      <p>
        The edges stop answering for every domain. Where they are the name servers, sites and mail stop
        working.
      </p>
      <Check name="dropMx" label="Release them even if mail may still depend on their MX records" />
    </OperationButton>
  )
}
