package config

import (
	"slices"
	"strings"
)

// Syslog holds the settings for logging to syslog.
type Syslog struct {
	Enabled  bool
	Facility string
}

// facilities names the facilities of RFC 5424, section 6.2.1, in the order of their numbers.
const facilities = "KERN USER MAIL DAEMON AUTH SYSLOG LPR NEWS UUCP CRON AUTHPRIV FTP NTP AUDIT ALERT CLOCK " +
	"LOCAL0 LOCAL1 LOCAL2 LOCAL3 LOCAL4 LOCAL5 LOCAL6 LOCAL7"

// FacilityNumber returns the number of the facility, or -1 if the name is unknown.
func (s Syslog) FacilityNumber() int {
	return slices.Index(strings.Fields(facilities), strings.ToUpper(s.Facility))
}

func syslogSettings() []setting {
	return []setting{
		{"enable_syslog", "syslog", "also send the log to syslog",
			func(c *Config) any { return &c.Syslog.Enabled }},
		{"syslog_facility", "", "syslog facility, such as DAEMON or LOCAL0 to LOCAL7",
			func(c *Config) any { return &c.Syslog.Facility }},
	}
}
