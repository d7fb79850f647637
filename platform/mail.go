package platform

// PublicMailExchanger is a mail server that is always up: the primary MX of gmail.com.
// A node that cannot connect to its port 25 cannot deliver mail to the Internet directly.
const PublicMailExchanger = "gmail-smtp-in.l.google.com"
