// What commands say while the edges cannot update a partner.

export const outdatedPartnerHint =
  'It may serve old pages and records, and a restore from it would lack the latest changes. ' +
  'An administrator sees the cause with `inxt partner list`.'

export const outdatedPartnerWarning = `A partner cannot be updated, so it has an older state. ${outdatedPartnerHint}`
