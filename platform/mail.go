package platform

// MailProvider is a mail exchanger that is always there, the first of gmail.com. A node that
// cannot connect to its port 25 cannot deliver mail to the Internet by itself.
const MailProvider = "gmail-smtp-in.l.google.com"
