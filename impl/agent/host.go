package agent

import (
	"crypto/sha512"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"time"

	"tribune/impl/api"
)

// hostInfo describes the agent's machine, using data from the kernel (Linux: proc(5)). Unreadable
// parts are left empty and reported in Errors.
func hostInfo() api.AgentHost {
	info := api.AgentHost{CollectionTime: time.Now().UnixNano()}
	read := func(name string) string {
		b, err := os.ReadFile(name)
		if err != nil {
			info.Errors = append(info.Errors, err.Error())
		}
		return strings.TrimSpace(string(b))
	}
	info.Memory = parseMeminfo(read("/proc/meminfo"))
	info.CPU = parseCPUInfo(read("/proc/cpuinfo"))
	info.Host = &api.HostInfo{OS: runtime.GOOS, KernelArch: runtime.GOARCH,
		KernelVersion: read("/proc/sys/kernel/osrelease")}
	seconds, _, _ := strings.Cut(read("/proc/uptime"), ".")
	info.Host.Uptime, _ = strconv.ParseUint(seconds, 10, 64) // 0 if unknown
	var err error
	if info.Host.Hostname, err = os.Hostname(); err != nil {
		info.Errors = append(info.Errors, fmt.Sprintf("get the host name: %v", err))
	}
	return info
}

// parseMeminfo parses the text of /proc/meminfo, whose sizes are in KiB.
func parseMeminfo(text string) *api.HostMemory {
	var m api.HostMemory
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) < 2 {
			continue
		}
		n, _ := strconv.ParseUint(words[1], 10, 64) // 0 if malformed
		switch words[0] {
		case "MemTotal:":
			m.Total = n << 10
		case "MemFree:":
			m.Free = n << 10
		case "MemAvailable:":
			m.Available = n << 10
		}
	}
	m.Used = m.Total - min(m.Available, m.Total)
	if m.Total > 0 {
		m.UsedPercent = 100 * float64(m.Used) / float64(m.Total)
	}
	return &m
}

// parseCPUInfo parses the text of /proc/cpuinfo.
func parseCPUInfo(text string) []api.HostCPU {
	list := []api.HostCPU{}
	for line := range strings.Lines(text) {
		key, value, _ := strings.Cut(line, ":")
		value = strings.TrimSpace(value)
		if key = strings.TrimSpace(key); key == "processor" {
			n, _ := strconv.ParseInt(value, 10, 32)
			list = append(list, api.HostCPU{CPU: int32(n)})
			continue
		}
		if len(list) == 0 {
			continue
		}
		switch last := &list[len(list)-1]; key {
		case "vendor_id":
			last.VendorID = value
		case "model name":
			last.ModelName = value
		case "cpu MHz":
			last.MHz, _ = strconv.ParseFloat(value, 64)
		}
	}
	return list
}

// nodeIDFromMachineID derives a node ID by hashing the ID of the machine, as Consul does. The result is
// empty if the agent cannot read the machine's ID.
func nodeIDFromMachineID() string {
	for _, name := range []string{"/sys/class/dmi/id/product_uuid", "/etc/machine-id"} {
		b, err := os.ReadFile(name)
		id := strings.ReplaceAll(strings.ToLower(strings.TrimSpace(string(b))), "-", "")
		if err != nil || len(id) != 32 {
			continue
		}
		canonical := fmt.Sprintf("%s-%s-%s-%s-%s", id[:8], id[8:12], id[12:16], id[16:20], id[20:])
		sum := sha512.Sum512([]byte(canonical))
		return fmt.Sprintf("%x-%x-%x-%x-%x", sum[0:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16])
	}
	return ""
}
