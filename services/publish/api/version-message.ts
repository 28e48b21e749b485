// The limit of a version's message. The dashboard's page imports it, and would otherwise load all routes of publishers.

export const messageLengthMax = 200
