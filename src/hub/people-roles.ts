/** The roles that people can have, from the least access to the most. Commands and the web UI use these names. */
export const PERSON_ROLES = ['review', 'read', 'replace', 'edit'] as const

export type PersonRole = (typeof PERSON_ROLES)[number]
